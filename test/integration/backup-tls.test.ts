/** An archiver that follows an ensemble with TLS between its servers. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { FolderStore, createSource, listHistories } from "../../src/backup/index.ts";
import { registerBackup } from "../../src/cli/backup/command.ts";
import { readSource } from "../../src/cli/backup/read-source.ts";
import { registerSubtree } from "../../src/cli/subtree/command.ts";
import { ZkError } from "../../src/client/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { linesOf } from "../cli/support/run-commands.ts";
import { MountedSecret } from "../support/mounted-secret.ts";
import { caughtUp } from "./support/follow-tail.ts";
import { startInProcess } from "./support/in-process-server.ts";
import { TlsMember, authority, whenServing } from "./support/tls-member.ts";

test("without feeds, an archiver needs TLS and the name of a guest", async () => {
  const own = authority.issue({ subject: { CN: "archiver" } });
  const members = await TlsMember.layOut(2);
  for (const member of members) await member.startWithTls("ensemble.joiners=true");
  const { address } = await whenServing(members);
  const secret = new MountedSecret({ own, trusted: [authority] });
  const [file, archive] = [join(secret.folder, "tls.cfg"), join(secret.folder, "archive")];
  const create = (...flags: string[]): Promise<unknown> =>
    linesOf([registerBackup], ["backup", "create", archive, "-s", address, ...flags]);
  // A feed needs nothing of the quorum's, and ends when feeds are turned off.
  await create();
  const tail = await createSource({ servers: address }).open();
  for (const member of members) member.set("ensemble.maxFeeds=0");
  expect((await tail.ended).message).toContain("ensemble.maxFeeds is 0");
  await expect(create()).rejects.toThrow("the archiver needs --quorum-tls");
  await expect(create("--quorum-tls", file)).rejects.toThrow("a file with ssl.quorum.* lines");
  writeFileSync(file, secret.lines());
  await expect(create("--quorum-tls", file)).rejects.toThrow("No server accepted the archiver");
  await expect(create("--quorum-tls", file, "--wait", "1s")).rejects.toThrow("No server accepted");
  await expect(create("--wait", "soon")).rejects.toThrow("--wait is 'soon': expected a duration");
  // With --wait, a refusal that passes costs no backup.
  const waiting = create("--quorum-tls", file, "--wait", "2m");
  await sleep(1500);
  for (const member of members) member.set("ensemble.ssl.quorum.guests=archiver");
  await waiting;
  expect((await listHistories(new FolderStore(archive))).names).toHaveLength(1);
  // The port has room for several archivers, but not under one id.
  const exact = ["export", "/", "--exact", "-s", address, "--quorum-tls", file];
  await linesOf([registerSubtree], [...exact, "-o", join(secret.folder, "all.jsonl")]);
  const flags = { server: address, quorumTls: file, id: "900" };
  const source = await readSource(
    flags,
    { clock: systemTimers, env: {} },
    { remark: () => undefined },
  );
  const first = await source.open();
  onTestFinished(() => first.close(new Error("the test is over")));
  await caughtUp(first, null);
  await create("--quorum-tls", file);
  await expect(create("--quorum-tls", file, "--id", "900")).rejects.toThrow("id 900 is in use");
});

test("a feed needs the TLS and the login that clients need", async () => {
  const own = authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });
  const secret = new MountedSecret({ own, trusted: [authority] });
  const jaas = join(secret.folder, "jaas.conf");
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  writeFileSync(jaas, `Server { ${module} user_amy="pw"; };`);
  const { server } = await startInProcess(`${secret.lines("ssl")}secureClientPort=0
java.security.auth.login.config=${jaas}
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
sessionRequireClientSASLAuth=true`);
  const servers = `127.0.0.1:${server.secureClientPort}`;
  const tls = { ...own, ca: authority.credentials.cert };
  await expect(createSource({ servers, access: () => ({ tls }) }).open()).rejects.toThrow(ZkError);
  const sasl = { mechanism: "digest-md5", user: "amy", password: "pw" } as const;
  const tail = await createSource({ servers, access: () => ({ tls, sasl }) }).open();
  onTestFinished(() => tail.close(new Error("the test is over")));
  expect((await caughtUp(tail, null)).bytes).toContain("/zookeeper/quota");
});
