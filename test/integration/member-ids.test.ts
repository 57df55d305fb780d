/** Stating a member's id is not enough, and real members are admitted wherever they connect from. */
import { once } from "node:events";
import { readFile, rm, writeFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { getsAnswer, greetingOf, introductionOf } from "../support/ensemble/claim-id.ts";
import { homeOf, whenReported } from "../support/ensemble/mistakes.ts";
import { layOutReconfigurable, reconfigure } from "../support/ensemble/reconfiguration.ts";
import { startListing } from "../support/ensemble/reconfiguration.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { TlsMember, whenServing } from "./support/tls-member.ts";

const LATE_NAMES = new URL("../support/network/late-names.ts", import.meta.url).href;

async function edit(group: TestEnsemble, id: number, from: string, to: string): Promise<void> {
  const { zooCfgPath } = group.member(id);
  await writeFile(zooCfgPath, (await readFile(zooCfgPath, "utf8")).replace(from, to));
}

function disposed(group: TestEnsemble): TestEnsemble {
  onTestFinished(() => group.dispose());
  return group;
}

/** Forwards a port of 127.0.0.9 from another source address. It accepts even without a server. */
async function forward(port: number): Promise<void> {
  const proxy = createServer((near) => {
    const far = connect({ host: "127.0.0.1", port, localAddress: "127.0.0.8" });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const)
      from.on("error", () => to.destroy()).pipe(to);
  });
  onTestFinished(() => void proxy.close());
  await once(proxy.listen(port, "127.0.0.9"), "listening");
}

test("the id of a member that is down or frozen gets nothing on any port", async () => {
  const [observerMasterPort = 0] = await findFreePorts(1);
  const group = disposed(await TestEnsemble.layOut(3, { observerMasterPort }, { observers: [3] }));
  await group.start("ensemble", [1, 2]);
  const { ports } = group.member(await group.whenLed());
  const claim = (token?: string) =>
    Promise.all([
      getsAnswer(ports.quorum, introductionOf(3n, token)),
      getsAnswer(ports.quorum, introductionOf(~3n, token)),
      getsAnswer(observerMasterPort, introductionOf(3n, token)),
      getsAnswer(ports.election, greetingOf(3n, { token })),
    ]);
  const expectRefusals = async (): Promise<void> => {
    expect((await Promise.all([claim(), claim("token")])).flat()).not.toContain(true);
  };
  await expectRefusals();
  expect(group.logText(await group.whenLed())).toMatch(
    /id is not confirmed.*nothing listens there/u,
  );
  await group.start("ensemble", 3);
  await expectRefusals();
  await group.pause(3);
  await expectRefusals();
  await group.kill(3);
  await group.start("ensemble", 3);
});

test("members behind NAT form a quorum, and a proxy does not stand in for one", async () => {
  const group = disposed(await TestEnsemble.layOut(3));
  for (const id of group.ids) {
    const { quorum, election } = group.member(id).ports;
    await Promise.all([forward(quorum), forward(election)]);
    for (const other of group.ids.filter((one) => one !== id))
      await edit(group, other, `server.${id}=127.0.0.1`, `server.${id}=127.0.0.9`);
  }
  await group.start("ensemble");
  const first = await group.whenLed();
  await group.kill(first);
  const { ports } = group.member(await group.whenLed());
  expect(await getsAnswer(ports.quorum, introductionOf(BigInt(first)))).toBe(false);
  await group.start("ensemble", first);
});

test("members whose own lines have a wildcard form a quorum", async () => {
  const group = disposed(await TestEnsemble.layOut(3));
  for (const id of group.ids)
    await edit(group, id, `server.${id}=127.0.0.1`, `server.${id}=0.0.0.0`);
  await group.start("ensemble");
  const leader = await group.whenLed();
  await group.kill(leader);
  await group.start("ensemble", leader);
  await (await group.client(leader)).create("/written");
});

test("a member joins once its name resolves, and status says what is awaited", async () => {
  const file = join(temporaryFolder(), "names");
  const options = { nodeFlags: ["--import", LATE_NAMES], envOf: () => ({ LATE_NAMES_FILE: file }) };
  const group = disposed(await TestEnsemble.layOut(3, {}, { ...options, observers: [3] }));
  for (const id of [1, 2]) await edit(group, id, "server.3=127.0.0.1", "server.3=three.invalid");
  await group.start("ensemble", [1, 2]);
  await group.startServer(3);
  const words = [ENTRY_POINT, "status", "-s", group.connectString()];
  const status = async () =>
    (await runCommand(process.execPath, words, { allowFailure: true })).stdout;
  await expect.poll(status).toMatch(/id not confirmed.*three\.invalid.*does not resolve/su);
  await writeFile(file, "");
  await group.whenServing(3);
});

test("a member that was down while its address moved learns the new one", async () => {
  const group = disposed(await layOutReconfigurable(3));
  for (const id of group.ids) await startListing(group, id, group.ids);
  await group.whenServing();
  await group.kill(3);
  await group.movePorts(3);
  await reconfigure(group, [1, 2], { add: [group.serverLine(3)] });
  await group.start("ensemble", 3);
  await (await group.client(3)).create("/written");
});

test.for(["moved", "new"])("a member that was down forms a quorum with a %s one", async (kind) => {
  const group = disposed(await layOutReconfigurable(4));
  for (const id of [1, 2, 3]) await startListing(group, id, [1, 2, 3]);
  await group.whenServing([1, 2, 3]);
  await group.kill(1);
  if (kind === "moved") await group.movePorts(3);
  else await startListing(group, 4, group.ids);
  const other = kind === "moved" ? 3 : 4;
  const change = { add: [group.serverLine(other)], remove: kind === "moved" ? [] : [3] };
  await reconfigure(group, [2], change);
  for (const id of [2, other]) await expect.poll(() => group.mode(id)).toBeTypeOf("string");
  await (await group.client(other)).create("/written");
  await group.kill(kind === "moved" ? 2 : [2, 3]);
  await group.start("ensemble", 1);
  expect(await (await group.client(1)).exists("/written")).not.toBeNull();
});

test("without a session key, as after an upgrade, it needs the current lines", async () => {
  const group = disposed(await layOutReconfigurable(4));
  for (const id of [1, 2, 3]) await startListing(group, id, [1, 2, 3]);
  await group.whenServing([1, 2, 3]);
  await group.kill(1);
  await rm(join(homeOf(group, 1), "sessionKey.json"), { force: true });
  await startListing(group, 4, group.ids);
  await reconfigure(group, [2], { add: [group.serverLine(4)], remove: [3] });
  for (const id of [2, 4]) await expect.poll(() => group.mode(id)).toBeTypeOf("string");
  await (await group.client(4)).create("/written");
  await group.kill([2, 3]);
  await group.startServer(1);
  const { next } = await whenReported(group, 1, "missedReconfig");
  expect(next.join("\n")).toContain("operate/members#edge-cases");
  await group.stop(1);
  await rm(join(homeOf(group, 1), "activeConfig"), { force: true });
  await startListing(group, 1, [1, 2, 4]);
  await group.whenServing([1, 4]);
  expect(await (await group.client(1)).exists("/written")).not.toBeNull();
});

test("a vote under an absent member's id moves nobody", async () => {
  const group = disposed(await layOutReconfigurable(3));
  await startListing(group, 1, group.ids);
  const config = `${group.serverLine(1)}\nserver.3=127.0.0.1:1:2:participant\nversion=900000000`;
  await expect
    .poll(async () => {
      for (const sid of [3n, 9n])
        void getsAnswer(group.member(1).ports.election, greetingOf(sid, { config }));
      return group.logText(1);
    })
    .toContain("id is not confirmed");
  await startListing(group, 2, group.ids);
  await group.whenServing([1, 2]);
  expect(group.logText(1)).not.toContain("900000000");
});

test("with portUnification, a connection without TLS is checked", async () => {
  const members = await TlsMember.layOut(3);
  const [one, two, three] = members as [TlsMember, TlsMember, TlsMember];
  for (const member of [one, two]) await member.startWithTls("portUnification=true");
  const { host, layout } = await whenServing([one, two]);
  expect(await getsAnswer(layout.ports.quorum, introductionOf(3n), host)).toBe(false);
  // It has no certificate yet, so that it cannot be called with TLS.
  await three.start();
  await whenServing(members);
});
