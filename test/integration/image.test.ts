/** The commands of the image, and the compose file, as processes on this machine. */
import { appendFileSync, chmodSync, existsSync, mkdirSync } from "node:fs";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CORE_SCHEMA, load, mergeTag } from "js-yaml";
import { expect, onTestFinished, test } from "vitest";
import { TestAuthority } from "../support/certificates.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { eventually } from "../support/eventually.ts";
import { ImageRoot, type Variables } from "../support/image-root.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { waitUntilServing } from "../support/processes/server-process.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { writeFiles } from "../support/zk-server-script.ts";

const HEALTHCHECK = "/usr/local/bin/ensemble-healthcheck";

async function run(variables: Variables, port: number, argsOf?: (root: ImageRoot) => string[]) {
  const root = await ImageRoot.layOut(temporaryFolder(), variables);
  const server = await root.start(port, ...(argsOf?.(root) ?? []));
  onTestFinished(() => server.kill());
  return { root, server, port };
}

test("the compose file makes three servers, whose health is their own", async () => {
  const text = readFileSync("manifests/machines/compose.yaml", "utf8");
  const file = load(text, { schema: CORE_SCHEMA.withTags(mergeTag) }) as {
    services: Record<string, { environment: Variables; volumes: string[] }>;
  };
  const services = Object.fromEntries(Object.entries(file.services).slice(0, 3));
  // All share one address here, so each gets other ports.
  const addresses = new Map<string, number[]>();
  for (const name of Object.keys(services)) addresses.set(name, await findFreePorts(3));
  const members = [];
  for (const [name, { environment, volumes }] of Object.entries(services)) {
    const ZOO_SERVERS = (environment["ZOO_SERVERS"] ?? "").replaceAll(
      /(\w+):2888:3888;2181/gu,
      (_, host: string) => {
        const [client, quorum, election] = addresses.get(host)!;
        return `127.0.0.1:${quorum!}:${election!};127.0.0.1:${client!}`;
      },
    );
    // The slice `compose` runs the further settings.
    const own = { ZOO_SERVERS, ZOO_ADMINSERVER_ENABLED: "false", ZOO_CFG_EXTRA: "" };
    const variables = { ...environment, ...own };
    const member = await run(variables, addresses.get(name)![0]!);
    members.push({ ...member, mounts: volumes.map((volume) => volume.split(":")[1]!) });
  }
  const modes = await waitUntilServing(members.map(({ server }) => server));
  expect(modes.toSorted()).toEqual(["follower", "follower", "leader"]);
  const follower = modes.indexOf("follower");
  const { root, port, mounts } = members[modes.lastIndexOf("follower")]!;
  expect(mounts.filter((path) => existsSync(root.pathOf(`${path}/version-2`)))).toHaveLength(2);
  expect(await askFourLetterWord("127.0.0.1", port, "ruok")).toBe("imok");

  await members[follower]!.server.stop();
  expect(await members[follower]!.server.exited).toBe("exit code 0");
  expect(await root.exec(HEALTHCHECK)).toMatchObject({ exitCode: 0 });
  const status = await root.exec("/apache-zookeeper-3.9.3-bin/bin/zkServer.sh", "status");
  expect(status).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^Mode: /mu) });

  await members[modes.indexOf("leader")]!.server.kill();
  await eventually("it has no quorum", async () => (await root.exec(HEALTHCHECK)).exitCode === 1);
  const alive = await root.exec("/usr/local/bin/ensemble", "container", "--health", "running");
  expect(alive).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("not serving") });

  await members[modes.lastIndexOf("follower")]!.server.stop();
  const words = ["recover", "zoo.cfg", "--accept-data-loss"];
  const recovered = await root.exec("/usr/local/bin/ensemble-entrypoint", ...words);
  expect(recovered).toMatchObject({ stdout: expect.stringMatching(/^ZOO_SERVERS=/mu) });
});

test("Bitnami's chart starts it, and its logins protect the root", async () => {
  const [port = 0] = await findFreePorts(1);
  const variables = {
    ZOO_PORT_NUMBER: String(port),
    ZOO_CFG_clientPortAddress: "127.0.0.1",
    ZOO_ENABLE_AUTH: "yes",
    ZOO_SERVER_USERS: "app",
    ZOO_SERVER_PASSWORDS: 'q"uo\\te',
    ZOO_CLIENT_USER: "app",
    ZOO_CLIENT_PASSWORD: 'q"uo\\te',
    ZOO_LOG_LEVEL: "ERROR",
    ZOO_HEAP_SIZE: "1024",
  };
  const script = `. $ENSEMBLE_ROOT/opt/bitnami/scripts/liblog.sh; info begins
    export ZOO_SERVER_ID=1; exec $ENSEMBLE_ROOT/entrypoint.sh $ENSEMBLE_ROOT/run.sh`;
  const { root, server } = await run(variables, port, () => ["bash", "-ec", script]);
  await waitUntilServing([server]);
  const mark = root.pathOf("/bitnami/zookeeper/data/root-is-open");
  await eventually("the root has its ACL", () => !existsSync(mark));
  const stranger = await connect(`127.0.0.1:${port}`);
  await expect(stranger.create("/a", "")).rejects.toMatchObject({ code: "noAuth" });
  await stranger.close();
  const words = ["-server", `127.0.0.1:${port}`, "create", "/a"];
  const created = await root.exec("/opt/bitnami/zookeeper/bin/zkCli.sh", ...words);
  expect(created).toMatchObject({ exitCode: 0 });
  const probe = await root.exec("/opt/bitnami/scripts/zookeeper/healthcheck.sh");
  expect(probe).toMatchObject({ exitCode: 0 });
  expect(readFileSync(server.logPath, "utf8")).toContain("ZOO_HEAP_SIZE: has no effect");
});

test("Confluent's script starts it, with the log line for Testcontainers, and it reloads", async () => {
  const [port = 0] = await findFreePorts(1);
  const variables = {
    ZOOKEEPER_CLIENT_PORT: String(port),
    ZOOKEEPER_CLIENT_PORT_ADDRESS: "127.0.0.1",
    ZOOKEEPER_ADMIN_ENABLE_SERVER: "false",
  };
  const { root, server } = await run(variables, port, (one) => [
    one.pathOf("/etc/confluent/docker/run"),
  ]);
  await waitUntilServing([server]);
  const listed = await root.exec("/usr/bin/zookeeper-shell", `127.0.0.1:${port}`, "ls", "/");
  expect(listed).toMatchObject({ exitCode: 0, stdout: "[zookeeper]\n" });
  expect(readFileSync(server.logPath, "utf8")).toContain(`binding to port /127.0.0.1:${port}`);
  appendFileSync(root.pathOf("/etc/kafka/zookeeper.properties"), "4lw.commands.whitelist=ruok\n");
  expect(await root.exec("/usr/local/bin/ensemble", "reload")).toMatchObject({ exitCode: 0 });
  expect(await askFourLetterWord("127.0.0.1", port, "ruok")).toBe("imok");
});

test("a reload reads java.env again, and flags that need a shell stop a reload and a start", async () => {
  const [port = 0] = await findFreePorts(1);
  const root = await ImageRoot.layOut(temporaryFolder(), {
    ZOO_ADMINSERVER_ENABLED: "false",
    ZOO_SERVERS: "",
    ZOO_CFG_EXTRA: `clientPort=${port} clientPortAddress=127.0.0.1`,
  });
  const server = await root.start(port);
  onTestFinished(() => server.kill());
  await waitUntilServing([server]);
  const reloadWith = (flags: string) => {
    writeFileSync(root.pathOf("/conf/java.env"), `SERVER_JVMFLAGS="${flags}"`);
    return root.exec("/usr/local/bin/ensemble", "reload");
  };
  const { stdout } = await reloadWith("-Dzookeeper.superUser=me");
  expect(stdout).toContain("superUser");
  const refusal = { stderr: expect.stringContaining("may hold security flags") as unknown };
  expect(await reloadWith("$(cat /flags)")).toMatchObject({ exitCode: 1 });
  await server.stop();
  expect(readFileSync(server.logPath, "utf8")).toContain("may hold security flags");
  const started = await root.exec("/usr/local/bin/zkServer.sh", "start-foreground");
  expect(started).toMatchObject({ ...refusal, exitCode: 2 });
});

test.runIf(process.getuid?.() === 0)(
  "a server that has dropped root reloads with the flags that only root can read",
  async () => {
    const [port = 0] = await findFreePorts(1);
    const folder = temporaryFolder();
    chmodSync(folder, 0o755);
    const root = await ImageRoot.layOut(folder, {
      ENSEMBLE_DROP_ROOT: "true",
      ZOO_ADMINSERVER_ENABLED: "false",
      ZOO_SERVERS: "",
      ZOO_CFG_EXTRA: `clientPort=${port} clientPortAddress=127.0.0.1`,
    });
    const script = root.pathOf("/conf/java.env");
    writeFileSync(script, "JVMFLAGS=-Dzookeeper.superUser=me", { mode: 0o600 });
    const server = await root.start(port);
    onTestFinished(() => server.kill());
    await waitUntilServing([server]);
    expect(readFileSync(server.logPath, "utf8")).toContain("Dropped root privileges");
    const reload = () => root.exec("/usr/local/bin/ensemble", "reload");
    const stale = "java.env: only root can read it, and it may have changed";

    // A lost or changed superUser would be listed as waiting for a restart.
    const unchanged = await reload();
    expect([unchanged.stdout, unchanged.stderr.includes(stale)]).toEqual(["Reloaded\n", false]);
    writeFileSync(script, "JVMFLAGS=-Dzookeeper.superUser=other");
    const changed = await reload();
    expect([changed.stdout, changed.stderr.includes(stale)]).toEqual(["Reloaded\n", true]);
    chmodSync(script, 0o644);
    const opened = await reload();
    expect(opened.stdout).toContain("need a restart: superUser");
    expect(opened.stderr).not.toContain(stale);
    // The server has never seen this file.
    writeFileSync(root.pathOf("/conf/flags"), "-Xmx1g", { mode: 0o600 });
    writeFileSync(script, `JVMFLAGS=@${root.pathOf("/conf/flags")}`);
    expect(await reload()).toMatchObject({ exitCode: 1 });
  },
);

test.runIf(process.getuid?.() === 0).each(["zoo.cfg", "jaas.conf", "java.security"])(
  "a server that has dropped root refuses a reload if only root can read %s",
  async (name) => {
    const [port = 0] = await findFreePorts(1);
    const folder = temporaryFolder();
    chmodSync(folder, 0o755);
    const root = await ImageRoot.layOut(folder, { ENSEMBLE_DROP_ROOT: "true" });
    writeFiles(folder, {
      "conf/zoo.cfg": `dataDir=@HOME/data\nclientPort=${port}\nclientPortAddress=127.0.0.1
admin.enableServer=false\nauthProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider`,
      "conf/java.env": `SERVER_JVMFLAGS="-Djava.security.auth.login.config=@HOME/conf/jaas.conf
        -Djava.security.properties=@HOME/conf/java.security"`,
      "conf/jaas.conf": `Server {
        org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="green"; };`,
      "conf/java.security": "networkaddress.cache.ttl=5",
    });
    const file = root.pathOf(`/conf/${name}`);
    chmodSync(file, 0o600);
    const server = await root.start(port);
    onTestFinished(() => server.kill());
    await waitUntilServing([server]);
    const reload = () => root.exec("/usr/local/bin/ensemble", "reload");
    expect((await reload()).stderr).toContain("The server rejected the reload");
    const log = () => readFileSync(server.logPath, "utf8");
    await expect.poll(log).toContain(`${file}: expected a file that can be read (EACCES)`);
    chmodSync(file, 0o644);
    expect(await reload()).toMatchObject({ exitCode: 0, stdout: "Reloaded\n" });
  },
);

test("zkCli.sh stops if its scripts may have lost a flag of the client", async () => {
  const [port = 0] = await findFreePorts(1);
  const variables = {
    ZOO_ADMINSERVER_ENABLED: "false",
    ZOO_SERVERS: "",
    ZOO_CFG_EXTRA: `clientPort=${port} clientPortAddress=127.0.0.1`,
  };
  const root = await ImageRoot.layOut(temporaryFolder(), variables);
  const server = await root.start(port);
  onTestFinished(() => server.kill());
  await waitUntilServing([server]);
  const listWith = (script: string) => {
    writeFileSync(root.pathOf("/conf/java.env"), script);
    return root.exec("/usr/local/bin/zkCli.sh", "-server", `127.0.0.1:${port}`, "ls", "/");
  };
  for (const script of [
    "CLIENT_JVMFLAGS=$(cat /missing)",
    "export JVMFLAGS=-Dzookeeper.client.secure=$(cat /missing)",
    "CLIENT_JVMFLAGS=-Xmx1g -Dzookeeper.client.secure=true",
  ]) {
    const stderr: unknown = expect.stringContaining("java.env:1: expected");
    expect(await listWith(script)).toMatchObject({ exitCode: 1, stdout: "", stderr });
  }
  const harmless = "SERVER_JVMFLAGS=$(cat /missing); CLIENT_JVMFLAGS=-Xmx$(cat /missing)m";
  expect(await listWith(harmless)).toMatchObject({ exitCode: 0, stdout: "[zookeeper]\n" });
});

test("the health check reaches a server that has only a port for TLS", async () => {
  const [port = 0] = await findFreePorts(1);
  const authority = new TestAuthority();
  const { key, cert } = authority.issue({ subject: { CN: "zk" }, hosts: ["zk"] });
  const [keyStore, trustStore] = ["key.pem", "trust.pem"].map((name) =>
    join(temporaryFolder(), name),
  ) as [string, string];
  writeFileSync(keyStore, key + cert);
  writeFileSync(trustStore, authority.credentials.cert);
  const lines = [
    ...[`secureClientPort=${port}`, "secureClientPortAddress=127.0.0.1"],
    ...[`ssl.keyStore.location=${keyStore}`, `ssl.trustStore.location=${trustStore}`],
  ];
  const variables = {
    ZOO_SERVERS: "server.1=127.0.0.1:2888:3888",
    ZOO_CFG_EXTRA: lines.join(" "),
    ZOO_ADMINSERVER_ENABLED: "false",
  };
  const { root, server } = await run(variables, port);
  await eventually("it serves", () => readFileSync(server.logPath).includes('"serving":true'));
  const { stdout } = await root.exec(HEALTHCHECK);
  expect(stdout).toBe(`127.0.0.1:${port} is serving: standalone\n`);
});

test("arguments are a command of Ensemble, which the health check leaves alone", async () => {
  const root = await ImageRoot.layOut(temporaryFolder(), {});
  const version = await root.exec("/usr/local/bin/ensemble-entrypoint", "--version");
  expect(version.stdout).toMatch(/^\d+\.\d+\.\d+\n$/u);
  expect(await root.exec(HEALTHCHECK)).toMatchObject({ exitCode: 1 });
  mkdirSync(root.pathOf("/proc/1"), { recursive: true });
  writeFileSync(root.pathOf("/proc/1/cmdline"), "node\0/usr/local/bin/ensemble\0operator\0");
  const { exitCode, stdout } = await root.exec(HEALTHCHECK);
  expect([exitCode, stdout]).toEqual([0, expect.stringMatching(/^Not checked/u)]);
});

test.each([
  ["is empty", () => temporaryFolder(), true],
  ["has backups", () => "test/fixtures/releases/aa1f75d/stored/archive/archive", false],
  ["cannot be read", () => "unknown://bucket", false],
])("compose starts empty or waits, if an archive elsewhere %s", async (_, archive, isNew) => {
  const root = await ImageRoot.layOut(temporaryFolder(), { ARCHIVE: archive() });
  for (const path of ["members/1", "backups"]) mkdirSync(root.pathOf(path), { recursive: true });
  const text = readFileSync("manifests/machines/compose.yaml", "utf8");
  const { services } = load(text, { schema: CORE_SCHEMA.withTags(mergeTag) }) as {
    services: Record<string, { command: [string, string, string] }>;
  };
  const [shell, flags, script] = services["first-start"]!.command;
  const local = script
    .replaceAll("$$", "$")
    .replaceAll(/ \/(members|backups)/gu, ` ${root.folder}/$1`)
    .replaceAll(/-o 1000|chown .*/gu, "");
  await runCommand(shell, [flags, local], { env: root.env });
  expect(existsSync(root.pathOf("members/1/initialize"))).toBe(isNew);
});
