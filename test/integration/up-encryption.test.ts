/** `ensemble up` with a key file, and with a secret setting in the environment of its members. */
import { createHash, randomBytes } from "node:crypto";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseKeys } from "../../src/storage/index.ts";
import { askAdminJson } from "../support/clients/admin-client.ts";
import { eventually } from "../support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import type { ShownMember } from "./support/command-run.ts";
import { allowExit } from "../support/processes/exit-watch.ts";
import { Edited, addressesOf } from "./support/edited.ts";

const SUPER = `super:${createHash("sha1").update("super:horse").digest("base64")}`;
const flags = (value: string) => ({ env: [{ name: "SERVER_JVMFLAGS", value }] });

async function whenAllUse(members: readonly ShownMember[], key: string): Promise<void> {
  const { id } = parseKeys(key, "keys").all[0]!;
  const uses = async ({ adminPort }: ShownMember): Promise<boolean> => {
    const state = await askAdminJson(adminPort, "/commands/member_state").catch(() => null);
    const isServing = ["leader", "follower"].includes(String(state?.["role"]));
    return isServing && (state?.["disk_keys"] as string[])[0] === id;
  };
  const allUse = async () => (await Promise.all(members.map(uses))).every(Boolean);
  await eventually(`all members encrypt with ${id}`, allUse);
}

test("a running ensemble gets a key and then another, and is kept from losing one", async () => {
  const keyFile = join(temporaryFolder(), "keys");
  const [first, second] = [randomBytes(32).toString("hex"), randomBytes(32).toString("hex")];
  const edited = new Edited({ config: { tickTime: 1000 } });
  const members = await edited.run.members();
  const config = { tickTime: 1000, "ensemble.encryption.keyFile": keyFile };
  const podTemplate = flags(`-Dzookeeper.DigestAuthenticationProvider.superDigest=${SUPER}`);
  await edited.say({ config }, /keys cannot be read \(ENOENT\): the ensemble is unchanged/u);

  writeFileSync(keyFile, first);
  edited.write({ config, podTemplate });
  await whenAllUse(members, first);
  const auth = [{ scheme: "digest", auth: "super:horse" }];
  const client = await connect(addressesOf(members), { auth, sessionTimeoutMs: 20_000 });
  const acl = [{ perms: 1, id: { scheme: "ip", id: "192.0.2.1" } }];
  await client.create("/closed", "unmistakable", { acl });
  expect((await client.getData("/closed")).data?.toString()).toBe("unmistakable");
  await client.close();
  for (const { id } of members) {
    const folder = join(edited.folder, `here/member-${id}/data/version-2`);
    const files = readdirSync(folder).map((name) => readFileSync(join(folder, name)));
    expect(files.filter((bytes) => bytes.includes("unmistakable"))).toEqual([]);
  }

  const from = edited.run.output.length;
  writeFileSync(keyFile, second);
  await edited.run.match(/^Waiting: Changes are on hold.* lacks\. Restore the key$/mu, from);
  writeFileSync(keyFile, `${second}\n${first}\n`);
  await whenAllUse(members, second);
  await edited.say({ config: { tickTime: 1000 } }, /^Waiting: .*must stay set/mu);
  expect(edited.run.output.slice(from)).not.toContain("is stopping");
});

test("a member refuses flags that the operator must know of", async () => {
  const podTemplate = flags("-Dzookeeper.DigestAuthenticationProvider.enabled=false");
  allowExit("exit code 1", 3);
  const { run } = new Edited({ replicas: 1, podTemplate });
  await run.match(/SERVER_JVMFLAGS: \S+enabled: expected it in spec\.config/u);
  expect(run.output).not.toContain("Connection string");
});
