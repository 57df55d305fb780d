/** `ensemble doctor` on an ensemble of Apache ZooKeeper servers, each with other mistakes. */
import { appendFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.ts";
import { runDoctor } from "../integration/support/run-doctor.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";

const like = (pattern: RegExp | string): unknown => expect.stringMatching(pattern);

test("the doctor names ZooKeeper's mistakes, and says what ZooKeeper does not tell", async () => {
  const group = await layOutSteady(3, {
    "autopurge.purgeInterval": 1,
    "admin.serverAddress": "127.0.0.1",
    "admin.enableServer": true,
    "jvm.pause.monitor": true,
  });
  onTestFinished(() => group.dispose());
  const adminPorts = await findFreePorts(3);
  const mistakes = [
    "maxClientCnxns=20\n",
    "autopurge.purgeInterval=0\nforceSync=no\nsnapCuont=5\n",
    "4lw.commands.whitelist=srvr\n",
  ];
  for (const [at, { zooCfgPath }] of group.members.entries()) {
    appendFileSync(zooCfgPath, `admin.serverPort=${adminPorts[at]!}\n${mistakes[at]!}`);
  }
  await group.start("apache");
  const [one, two, three] = group.ids.map((id) => group.connectString(id));
  const clients = await Promise.all(
    Array.from({ length: 16 }, () => connect(group.connectString(1))),
  );
  await clients[0]!.create("/big", Buffer.alloc(900_000));
  const servers = ["-s", group.connectString()];

  const byWords = await runDoctor(...servers);
  expect(["service", "ids", "lists"].map((check) => byWords.status(check))).toEqual(
    Array(3).fill("passed"),
  );
  expect(byWords.findings("monitoring")).toEqual([like(`^warning ${three}: .* ruok, mntr$`)]);
  expect(byWords.findings("connections")).toEqual([like(`^warning ${one}: .* 16 of 20`)]);
  expect(byWords.gaps("connections")).toContain("the four-letter word 'conf' is disabled");
  expect(byWords.gaps("unsafe-settings")).toEqual([like(/only on its admin port/u)]);
  expect(byWords.status("names")).toBe("notChecked");

  const byAdmin = async () => runDoctor(...servers, "--admin-port", adminPorts.join());
  await expect
    .poll(async () => (await byAdmin()).findings("too-large"))
    .toEqual([like(/data of \/big is 900 kB, 85 % of jute.maxbuffer/u)]);
  const whole = await byAdmin();
  expect(whole.gaps("disk-fills")).toContain("replicated ZooKeeper does not report zoo.cfg");
  expect(whole.findings("unsafe-settings")).toEqual([
    like(`^error ${two}: forceSync=no`),
    `warning ${two}: snapCuont: unknown key is ignored; did you mean 'snapCount'?`,
  ]);
  expect([whole.gaps("connections"), whole.gaps("unsafe-settings")]).toEqual([[], []]);
  expect(whole.findings("clocks")).toEqual([]);
  expect(whole.gaps("clocks")).not.toContainEqual(like(/session|is disabled/u));

  const onePort = await runDoctor(...servers, "--admin-port", String(adminPorts[1]));
  expect(onePort.findings("unsafe-settings")).toEqual(whole.findings("unsafe-settings"));
  expect(onePort.gaps("disk-fills")).toContain("another server answers at its admin port");

  const { zooCfgPath } = group.member(2);
  const local = await runDoctor(zooCfgPath, ...servers, "--only", "ports,connections,disk-fills");
  expect(local.findings("ports")).toEqual([]);
  expect(local.findings("connections")).toEqual([like(`^warning ${one}: .* 16 of 20`)]);
  expect(local.findings("disk-fills")).toContainEqual(like(`^error ${zooCfgPath},${two}: Purging`));

  await Promise.all(clients.map((client) => client.close()));
  await group.kill([1, 2]);
  await expect.poll(async () => (await byAdmin()).exitCode).toBe(4);
  expect((await byAdmin()).findings("service")[0]).toMatch(
    /no leader, and 1 of 3 servers responded/u,
  );
});
