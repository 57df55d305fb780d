/** The released images under Podman and Compose: the change of the image line, and the manual's tasks. */
import { chownSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CORE_SCHEMA, load, mergeTag } from "js-yaml";
import { describe, expect, test } from "vitest";
import { FILES } from "../../../scripts/release/files.ts";
import { manifest } from "../../../src/system/installation.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { installApacheZooKeeper } from "../../support/installs/apache-zookeeper.ts";
import { PageBlocks } from "../../support/page-blocks.ts";
import { OFFLINE, findFailingSteps, runbookScripts } from "../../support/runbook-steps.ts";
import { TESTCONTAINERS } from "../systems/installs.ts";
import { PLAIN, Project, ROOT, podman, release, useEngine } from "./engine.ts";

const POLL = { interval: 1000 };
const BITNAMI = { ALLOW_ANONYMOUS_LOGIN: "yes" };
const CONFLUENT = { ZOOKEEPER_CLIENT_PORT: "2181" };
const BOUND = ["./data:/data", "./log:/datalog"];
const COMPOSE_PAGE = "docs/operate/compose.md";

useEngine();

async function runOne(project: Project, zk: object): Promise<void> {
  project.write({ services: { zk }, volumes: { named: {} } });
  await project.run("up --detach");
  await project.whenServing("zk");
}

const userOf = async (project: Project): Promise<string> =>
  (await project.exec("zk", "awk '/^Uid/ { printf $2 }' /proc/1/status")).stdout;

describe("The data survives the change of the image line, forth and back", () => {
  test.for([
    ["zookeeper", "no volumes", PLAIN, {}, 1000],
    ["zookeeper", "only /data by name", ROOT, { volumes: ["named:/data"] }, 1000],
    ["zookeeper", "bind mounts", ROOT, { volumes: BOUND }, 1000],
    ["zookeeper", "a user by name", ROOT, { user: "zookeeper" }, 1000],
    ["bitnami", "a volume", ROOT, { environment: BITNAMI, volumes: ["named:/bitnami"] }, 1001],
    ["confluent", "no volumes", ROOT, { environment: CONFLUENT }, 1000],
  ] as const)("%s with %s, to %s", async ([original, , image, settings, uid]) => {
    const project = new Project();
    await runOne(project, { image: original, ...settings });
    await project.shell("zk", "create /before");
    await runOne(project, { image, ...settings });
    expect(await userOf(project)).toBe(String(uid));
    await project.shell("zk", "create /before/ours");
    await runOne(project, { image: original, ...settings });
    expect(await project.shell("zk", "ls /before")).toBe("[ours]");
  });
});

test("new bind mounts are taken over by root, and refused with a remedy otherwise", async () => {
  const project = new Project();
  for (const name of ["data", "log"]) mkdirSync(join(project.folder, name));
  project.write({ services: { zk: { image: PLAIN, volumes: BOUND } } });
  const { stdout, stderr, exitCode } = await project.try("run --rm -T zk");
  expect(exitCode).not.toBe(0);
  expect(stdout + stderr).toMatch(/'\/data' belongs to 0:0 .* runs as 1000:1000\. Run as user 0/u);
  await runOne(project, { image: ROOT, volumes: BOUND });
  expect(await userOf(project)).toBe("1000");
});

test.for([
  ["Confluent's", CONFLUENT, "/var/lib/zookeeper"],
  ["Bitnami's", BITNAMI, "/bitnami/zookeeper"],
] as const)(
  "%s data lies in a volume above its folder, as with 0.2.0",
  async ([, environment, at]) => {
    const project = new Project();
    const zk = { image: PLAIN, environment, volumes: [`named:${at}`] };
    await runOne(project, zk);
    await project.shell("zk", "create /kept");
    await project.run("down");
    await runOne(project, zk);
    expect(await project.shell("zk", "ls /")).toBe("[kept, zookeeper]");
  },
);

test("a restore into throwaway volumes, and a volume one level off, are refused", async () => {
  const project = new Project();
  const zk = { image: ROOT, environment: BITNAMI, volumes: ["named:/bitnami/zookeeper"] };
  await runOne(project, zk);
  await project.run("down");
  const services = { zk: { ...zk, volumes: ["named:/bitnami"] }, bare: { image: ROOT } };
  project.write({ services, volumes: { named: {} } });
  for (const [line, words] of [
    ["zk", "exists in '/bitnami/data'"],
    ["bare restore /backups --into zoo.cfg", "not on a persistent volume"],
  ] as const) {
    const { stdout, stderr, exitCode } = await project.try(`run --rm -T ${line}`);
    expect(exitCode).not.toBe(0);
    expect(stdout + stderr).toContain(words);
  }
});

test("people's health checks work without Node.js, on a read-only root", async () => {
  const project = new Project();
  const environment = { ZOO_4LW_COMMANDS_WHITELIST: "ruok" };
  await runOne(project, { image: ROOT, read_only: true, environment });
  expect(await podman("healthcheck", "run", "app_zk_1")).toMatchObject({ exitCode: 0 });
  for (const check of [
    "ensemble-healthcheck",
    "echo ruok | nc localhost 2181 | grep imok",
    "curl -fs localhost:8080/commands/ruok",
    "wget -qO- localhost:8080/commands/ruok",
    "zkServer.sh status | grep 'Mode: standalone'",
    "cub zk-ready localhost:2181 1",
    "/opt/bitnami/scripts/zookeeper/healthcheck.sh",
    ". /opt/bitnami/scripts/libzookeeper.sh; zookeeper_healthcheck",
  ]) {
    const answer = await project.exec("zk", `export NODE_OPTIONS=--no-such-flag; ${check}`);
    expect({ check, ...answer }).toMatchObject({ check, exitCode: 0 });
  }
  expect(await project.exec("zk", "cub zk-ready localhost:1 1")).toMatchObject({ exitCode: 1 });
  const [first] = (await podman("logs", "app_zk_1")).stderr.split("\n");
  expect(JSON.parse(first!)).toMatchObject({ version: manifest.version });
});

test("our compose file backs up, restores, recovers, and gets a fourth member", async () => {
  const project = new Project();
  const all = ["zk1", "zk2", "zk3"];
  const text = readFileSync(join(release, FILES.compose), "utf8");
  const withServers = (list: string): string =>
    text.replace(/(?<=ZOO_SERVERS: >-\n)(?: +server\..*\n)+/u, `    ${list}\n`);
  const use = (content: string) => writeFileSync(join(project.folder, "compose.yaml"), content);
  // Compose 1 knows no key `name`.
  const up = async (content: string, ...services: string[]): Promise<void> => {
    use(content.replace(/^name: .*/mu, ""));
    await project.run(`up --detach ${services.join(" ")}`);
    await project.whenServing(...(services.length > 0 ? services : all));
  };
  const once = (service: string, line: string) => project.run(`run --rm -T ${service} ${line}`);
  const status = async () => (await project.exec("zk1", "ensemble status -s zk1,zk2,zk3")).stdout;
  writeFileSync(join(project.folder, ".env"), "ENSEMBLE_ID=shop\n");
  await up(text);
  await expect.poll(status, POLL).toContain(`Version: Ensemble ${manifest.version}`);
  const isReady = async () => (await podman("healthcheck", "run", "app_archiver_1")).exitCode;
  await expect.poll(isReady, POLL).toBe(0);
  await project.shell("zk1", "create /orders");
  const [, zxid] = /cZxid = (\S+)/u.exec(await project.shell("zk1", "stat /orders"))!;
  await project.shell("zk1", "delete /orders");
  const drill = async () =>
    (await project.exec("archiver", `ensemble restore /backups /tmp/$RANDOM --zxid ${zxid}`))
      .exitCode;
  await expect.poll(drill, POLL).toBe(0);

  const restore = new PageBlocks(COMPOSE_PAGE).get("restore").commands;
  expect(await project.script(`TARGET='--zxid ${zxid}'\n${restore}`)).toMatchObject({ code: 0 });
  await project.whenServing(...all);
  expect(await project.shell("zk2", "ls /")).toBe("[orders, zookeeper]");

  await project.run("down");
  const lost = ["app_data2", "app_datalog2", "app_data3", "app_datalog3"];
  expect(await podman("volume", "rm", ...lost)).toMatchObject({ exitCode: 0 });
  const said = await once("zk1", "recover zoo.cfg --accept-data-loss");
  expect(said).toMatch(/^ZOO_SERVERS=/mu);
  await up(text, "zk1");
  await project.shell("zk1", "create /orders/after");
  await up(withServers(/^ZOO_SERVERS=(.*)/mu.exec(said)![1]!));
  use(text.replace(/^name: .*/mu, ""));
  await project.run("up --detach --no-deps zk2");
  await expect.poll(() => project.run("logs zk2"), POLL).toContain("still lead as the only voter");
  await project.run("stop");
  await up(text);
  await expect.poll(status, POLL).toContain("3 of 3 voters are in sync");

  const lines = [1, 2, 3, 4].map((id) => `server.${id}=zk${id}:2888:3888;2181`);
  const file = load(withServers(lines.join(" ")).replace(/^name: .*/mu, ""), {
    schema: CORE_SCHEMA.withTags(mergeTag),
  }) as {
    services: Record<string, Record<string, unknown>>;
  };
  const { image, environment } = file.services["zk3"]!;
  file.services["zk4"] = { image, environment: { ...(environment as object), ZOO_MY_ID: "4" } };
  await project.run("stop");
  await up(JSON.stringify(file), ...all, "zk4");
  expect(await project.shell("zk4", "ls /orders")).toBe("[after]");
  await expect.poll(status, POLL).toContain("4 of 4 voters are in sync");
});

/** Returns a page's first block in a language. */
function blockOf(page: string, language: string): string {
  const [, rest] = readFileSync(page, "utf8").split(`\`\`\`${language}\n`);
  return rest!.slice(0, rest!.indexOf("```"));
}

/** Writes the files that compose.md lists, and a certificate that no ACL names. */
function writeCertificates(folder: string): void {
  const days = [-1, 400] as const;
  const authority = new TestAuthority("Authority", undefined, days);
  const write = (name: string, text: string): void => {
    writeFileSync(join(folder, name), text, { mode: 0o600 });
    chownSync(join(folder, name), 1000, 1000);
  };
  mkdirSync(folder);
  write("ca.pem", authority.credentials.cert);
  for (const name of ["server", "admin", "archiver", "guest"]) {
    const names = name === "server" && { hosts: ["zk1", "zk2", "zk3"], addresses: ["127.0.0.1"] };
    const { key, cert } = authority.issue({ subject: { CN: name }, ...names, days });
    write(`${name}.pem`, key + cert);
  }
}

test("the runbooks' steps work on our compose file with the production checklist", async () => {
  const project = new Project();
  const page = new PageBlocks(COMPOSE_PAGE);
  const write = (name: string, text: string) => writeFileSync(join(project.folder, name), text);
  const text = readFileSync(join(release, FILES.compose), "utf8");
  write("compose.yaml", text.replace(/^name: .*/mu, ""));
  write(".env", "ENSEMBLE_ID=shop\n");
  write("compose.override.yaml", blockOf(COMPOSE_PAGE, "yaml"));
  writeCertificates(join(project.folder, "tls"));
  const whenHealthy = async (): Promise<void> => {
    for (const one of ["zk1", "zk2", "zk3", "archiver"]) {
      const check = async () => (await podman("healthcheck", "run", `app_${one}_1`)).exitCode;
      await expect.poll(check, { ...POLL, message: `${one} is healthy` }).toBe(0);
    }
  };
  await project.run("up --detach");
  await whenHealthy();

  const variables = page.get("variables").commands;
  const report = await project.script(variables + page.get("restrict").commands);
  expect(report).toMatchObject({ code: 0 });
  const findings = Array.from(report.text.matchAll(/"code" ?: ?"(\w+)"/gu), ([, code]) => code);
  expect(findings).toEqual(["plain_metrics_port", "plain_files"]);

  const valueOf = (name: string) => new RegExp(`^${name}="?([^"\n]+)`, "mu").exec(variables)![1]!;
  const values = { ACCESS: valueOf("ACCESS"), CURL: valueOf("CURL"), ADMIN: valueOf("ADMIN") };
  const acl = "x509:CN=admin:cdrwa";
  for (const line of [`create /app x ${acl}`, `create /queue x ${acl}`, "setquota -N 9 /app"]) {
    await project.shell("zk1", `${values.ACCESS} ${line}`);
  }
  // No ACL names the archiver.
  const [, zxid] = /cZxid = (\S+)/u.exec(
    await project.shell("zk1", `${values.ACCESS} stat /queue`),
  )!;
  const drill = () =>
    project.exec("archiver", `ensemble restore /backups /tmp/$RANDOM --zxid ${zxid}`);
  await expect.poll(drill, POLL).toMatchObject({ exitCode: 0 });
  await project.exec("zk1", "mkdir /data/version-2/quarantine-1");

  const scripts = runbookScripts("compose");
  const failing = (some: string[], given = values) =>
    findFailingSteps(some, { ...given, SERVERS: "zk1,zk2,zk3" }, (one) => project.script(one));
  const guarded = scripts.filter((one) =>
    /\$CURL|\/queue|transfer-leader|backup create/u.test(one),
  );
  const guest = { ACCESS: values.ACCESS.replace("admin", "guest"), CURL: "--cacert /tls/ca.pem" };
  expect(guarded).not.toEqual([]);
  expect.soft(await failing(guarded, { ...values, ...guest })).toHaveLength(guarded.length);
  expect(await project.shell("zk1", `${guest.ACCESS} whoami`)).toContain("CN=guest");
  expect(await project.exec("zk1", "cub zk-ready localhost:2181 1")).toMatchObject({ exitCode: 1 });

  expect.soft(await failing(scripts.filter((one) => !OFFLINE.test(one)))).toEqual([]);
  expect(await project.run("logs zk1")).toMatch(/binding to port.*Configuration reloaded/su);
  await whenHealthy();
  const [move, recover] = [/\bmv\b/u, /\brecover\b/u].map((word) => {
    const found = scripts.filter((one) => word.test(one));
    expect(found).toHaveLength(1);
    return found;
  });
  await project.run("stop zk1");
  expect(await failing(recover!)).toEqual([]);
  await project.run("start zk1");
  await whenHealthy();
  // Without a name, Compose would stop all services.
  expect((await project.script(`unset SERVICE\n${move![0]!}`)).code).not.toBe(0);
  await whenHealthy();
  expect(await failing(move!)).toEqual([]);
  expect((await podman("ps", "--format={{.Names}}")).stdout).not.toContain("app_zk1_1");
  await project.run("start zk1");
  await whenHealthy();
  const aside = await project.exec("zk1", "ls -d /data/before-* /datalog/before-*");
  expect(aside).toMatchObject({ exitCode: 0 });
  expect(await project.shell("zk1", `${values.ACCESS} get /app`)).toBe("x");
});

/** Podman schedules health checks with systemd, which the engine does not have. */
async function runHealthChecks(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const { stdout } = await podman("ps", "--quiet", "--filter=label=org.testcontainers=true");
    for (const id of stdout.match(/\w+/gu) ?? []) await podman("healthcheck", "run", id);
    await sleep(1000);
  }
}

test.for(Object.entries(TESTCONTAINERS))(
  "the manual's example and wait strategies work with Testcontainers %s",
  async ([, install]) => {
    const project = new Project();
    const jars = await install();
    const { classPath } = await installApacheZooKeeper();
    const example = blockOf("docs/operate/image.md", "java");
    const program = readFileSync(join(import.meta.dirname, "ManualExample.java"), "utf8")
      .replace("// EXAMPLE", () => example)
      .replace(`"ensemble:${manifest.version}"`, `"${PLAIN}"`);
    writeFileSync(join(project.folder, "ManualExample.java"), program);
    const stop = new AbortController();
    const checks = runHealthChecks(stop.signal);
    // Mapped ports are in the engine's network namespace. Testcontainers falls back to any other
    // engine that it finds, so it gets an empty /run and home. Ryuk and the checks pull images.
    const { code, text } = await project
      .script(
        `engine=$(pgrep --oldest --full "system service .*$DOCKER_HOST")
        export HOME=$PWD XDG_RUNTIME_DIR=$PWD TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1
        export TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_CHECKS_DISABLE=true
        exec nsenter --target "$engine" --net unshare --mount \
          sh -ec 'mount -t tmpfs tmpfs /run; exec "$@"' sh \
          java -XX:TieredStopAtLevel=1 -Duser.home="$PWD" -cp '${jars}:${classPath}' ManualExample.java`,
      )
      .finally(() => {
        stop.abort();
        return checks;
      });
    expect(code, text).toBe(0);
    expect(text.match(/(?<=^> ).*/gmu)).toEqual([
      "the example's server stores: hello",
      "without a quorum, the log line appears: true",
      "without a quorum, forHealthcheck returns: false",
      "after forHealthcheck, the member stores: hello",
    ]);
  },
);
