/** Tests of the files that a reconfiguration writes beside zoo.cfg. */
import {
  chmodSync,
  readFileSync,
  readdirSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nullLogger, type Logger } from "../../../src/base/index.ts";
import { ConfigFiles } from "../../../src/server/reconfig/index.ts";
import {
  formatQuorumConfig,
  parseQuorumConfig,
  type QuorumConfig,
} from "../../../src/wire/index.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const config = (version: string, count = 1): QuorumConfig => {
  const lines = Array.from({ length: count }, (_, index) => {
    return `server.${index + 1}=h${index + 1}:1:2:participant;0.0.0.0:3`;
  });
  return parseQuorumConfig([...lines, `version=${version}`].join("\n"));
};

function filesIn(folder: string, logger: Logger = nullLogger, statedVersion = 0n): ConfigFiles {
  return new ConfigFiles({ file: join(folder, "zoo.cfg"), statedVersion, sid: 1n, logger });
}

function contentOf(folder: string): Record<string, string> {
  const names = readdirSync(folder).sort();
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}

test("members move from zoo.cfg to a dynamic file; a backup and the permissions are kept", async () => {
  const folder = temporaryFolder();
  const bytes = Buffer.from("# für uns\r\nserver.1=h1:1:2\r\nclientPort=3\r\n", "latin1");
  writeFileSync(join(folder, "zoo.cfg"), bytes);
  chmodSync(join(folder, "zoo.cfg"), 0o600);
  const files = filesIn(folder);
  files.record(config("100000000", 11), undefined);
  await files.drain();
  const dynamic = join(folder, "zoo.cfg.dynamic.100000000");
  const content = contentOf(folder);
  const edited = Buffer.from(`# für uns\r\ndynamicConfigFile=${dynamic}\r\n`, "latin1");
  expect(readFileSync(join(folder, "zoo.cfg"))).toEqual(edited);
  expect(readFileSync(join(folder, "zoo.cfg.bak"))).toEqual(bytes);
  expect(content["zoo.cfg.dynamic.100000000"]?.split("\n").slice(0, 4)).toEqual([
    "server.10=h10:1:2:participant;0.0.0.0:3",
    "server.11=h11:1:2:participant;0.0.0.0:3",
    "server.1=h1:1:2:participant;0.0.0.0:3",
    "server.2=h2:1:2:participant;0.0.0.0:3",
  ]);
  expect(Object.keys(content)).toHaveLength(3);
  for (const name of ["zoo.cfg", "zoo.cfg.bak"]) {
    expect(statSync(join(folder, name)).mode & 0o777).toBe(0o600);
  }
});

test("proposed members are in zoo.cfg.dynamic.next until they are in force", async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "zoo.cfg"), "dynamicConfigFile=/c/zoo.cfg.dynamic.5\n");
  const files = filesIn(folder, nullLogger, 5n);
  files.record(config("5"), config("6", 2));
  await files.drain();
  const next = { "zoo.cfg.dynamic.next": expect.stringMatching(/^server\.1=.*\nversion=6$/su) };
  expect(contentOf(folder)).toMatchObject(next);
  expect(readdirSync(folder)).toHaveLength(2);
  files.record(config("6", 2), undefined);
  await files.drain();
  expect(readdirSync(folder).sort()).toEqual(["zoo.cfg", "zoo.cfg.dynamic.6"]);
});

test("a server that is not a member keeps the last files that list it", async () => {
  const folder = temporaryFolder();
  const text = "dataDir=/d\nserver.1=h1:1:2\nserver.4=h4:1:2\n";
  writeFileSync(join(folder, "zoo.cfg"), text);
  const file = join(folder, "zoo.cfg");
  const files = new ConfigFiles({ file, statedVersion: 0n, sid: 4n, logger: nullLogger });
  files.record(config("100000000"), config("100000003", 4));
  await files.drain();
  expect(contentOf(folder)["zoo.cfg"]).toBe(text);
  files.record(config("100000003", 4), undefined);
  await files.drain();
  const named = `dynamicConfigFile=${join(folder, "zoo.cfg.dynamic.100000003")}`;
  expect(contentOf(folder)["zoo.cfg"]).toContain(named);
  files.record(config("100000007"), undefined);
  await files.drain();
  expect(contentOf(folder)["zoo.cfg"]).toContain(named);
});

test("a symlinked zoo.cfg is edited in its target folder", async () => {
  const [folder, links] = [temporaryFolder(), temporaryFolder()];
  writeFileSync(join(folder, "zoo.cfg"), "server.1=h1:1:2\n");
  symlinkSync(join(folder, "zoo.cfg"), join(links, "zoo.cfg"));
  const files = filesIn(links);
  files.record(config("9"), undefined);
  await files.drain();
  expect(readdirSync(links)).toEqual(["zoo.cfg"]);
  expect(readFileSync(join(links, "zoo.cfg"), "utf8")).toContain("zoo.cfg.dynamic.9");
});

test("logs an unwritable folder once", async () => {
  const warnings: string[] = [];
  const warn = (message: string): number => warnings.push(message);
  const files = filesIn("/nowhere", { ...nullLogger, warn });
  files.record(config("9"), undefined);
  await files.drain();
  files.record(config("a"), undefined);
  await files.drain();
  expect(warnings).toHaveLength(1);
});

test("the list of members stays readable for whoever reads zoo.cfg", async () => {
  const folder = temporaryFolder();
  const files = filesIn(folder);
  writeFileSync(join(folder, "zoo.cfg"), "server.1=h1:1:2\n");
  files.record(config("5"), undefined);
  await files.drain();
  expect(statSync(join(folder, "zoo.cfg.dynamic.5")).mode).toBe(
    statSync(join(folder, "zoo.cfg")).mode,
  );
});

test("a zoo.cfg that was read-only is rewritten once it is writable", async () => {
  const folder = temporaryFolder();
  const [file, files] = [join(folder, "zoo.cfg"), filesIn(folder)];
  chmodSync(folder, 0o777);
  if (process.geteuid?.() === 0) {
    process.seteuid?.(65_534);
    onTestFinished(() => process.seteuid?.(0));
  }
  writeFileSync(file, "server.1=h1:1:2\n");
  for (const mode of [0o444, 0o644]) {
    chmodSync(file, mode);
    files.record(config("5"), undefined);
    await files.drain();
  }
  expect(Object.keys(contentOf(folder))).toEqual(["zoo.cfg", "zoo.cfg.bak", "zoo.cfg.dynamic.5"]);
});

test("unproven members get no version, until a reconfiguration has replaced them", async () => {
  const folder = temporaryFolder();
  const file = join(folder, "zoo.cfg");
  writeFileSync(file, "server.1=h1:1:2\n");
  const unprovenLines = formatQuorumConfig(config("0"));
  const files = new ConfigFiles({
    file,
    statedVersion: 0n,
    unprovenLines,
    sid: 1n,
    logger: nullLogger,
  });
  const named: unknown[] = [];
  for (const active of [config("5"), config("6", 2), config("7")]) {
    files.record(active, undefined);
    await files.drain();
    named.push(/dynamic\.(\d)/u.exec(readFileSync(file, "utf8"))?.[1]);
  }
  expect(named).toEqual([undefined, "6", "7"]);
});
