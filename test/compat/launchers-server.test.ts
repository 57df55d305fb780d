/**
 * ZooKeeper's `zkServer.sh` beside Ensemble's, in the same directory. Stand-ins for `java` and
 * `ensemble` show the effective settings; real servers show the output and who may write.
 */
import { copyFileSync, existsSync, readFileSync, realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connectOnce } from "../../src/admin/index.ts";
import { launchedLoader } from "../../src/cli/server/load-launched.ts";
import { compareProperties, propertiesOfProcess } from "../../src/config/index.ts";
import { askServerMode } from "../support/clients/four-letter-word.ts";
import { writeEnsembleScript } from "../support/ensemble-script.ts";
import { eventually } from "../support/eventually.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { RECORDER, recordLaunch, writeFiles } from "../support/zk-server-script.ts";
import { installLauncherScripts, layOutRelease } from "./support/launchers.ts";
import { describeWithPeers } from "./support/real-peers.ts";

type Texts = Readonly<Record<string, string>>;

interface Layout {
  /** The directory of the scripts. */
  readonly conf: string;
  readonly file: string;
  readonly words: readonly string[];
  readonly env?: Texts;
}

const START = "start-foreground";
const LAYOUTS: Readonly<Record<string, Layout>> = {
  "a release": { conf: "conf", file: "conf/zoo.cfg", words: [START] },
  "a package": { conf: "etc/zookeeper", file: "etc/zookeeper/zoo.cfg", words: [START] },
  "another name": { conf: "conf", file: "conf/b.cfg", words: [START, "b.cfg"] },
  ZOOCFG: { conf: "conf", file: "conf/b.cfg", words: [START], env: { ZOOCFG: "b.cfg" } },
  "a file elsewhere": { conf: "conf", file: "b/zoo.cfg", words: [START, "b/zoo.cfg"] },
  ZOOCFGDIR: { conf: "a", file: "a/zoo.cfg", words: [START], env: { ZOOCFGDIR: "a" } },
  "--config": { conf: "a", file: "a/zoo.cfg", words: ["--config", "a", START] },
  "--config and a file elsewhere": {
    conf: "a",
    file: "b/zoo.cfg",
    words: ["--config", "a", START, "b/zoo.cfg"],
    env: { ZOOCFGDIR: "b" },
  },
};

const RIGHT = "-Dzookeeper.superUser=right";
const WRONG = "-Dzookeeper.superUser=wrong";
const MORE = "-Dzookeeper.snapCount=7";

/** In each, `RIGHT` wins. A key with a dot is a file, any other a variable. */
const PLACES: readonly Texts[] = [
  { SERVER_JVMFLAGS: `${WRONG} ${MORE}`, JVMFLAGS: RIGHT },
  { JAVA_TOOL_OPTIONS: RIGHT },
  ...["java.env", "zookeeper-env.sh"].flatMap((script) =>
    ["SERVER_JVMFLAGS", "JVMFLAGS", "export SERVER_JVMFLAGS", "export JVMFLAGS"].map((start) => ({
      [script]: `${start}="${RIGHT} ${MORE}"`,
    })),
  ),
  { "zookeeper-env.sh": `JVMFLAGS="${WRONG} ${MORE}"`, "java.env": `JVMFLAGS=${RIGHT}` },
  { "zookeeper-env.sh": `JVMFLAGS=${RIGHT}`, "java.env": `SERVER_JVMFLAGS="${WRONG} ${MORE}"` },
  { SERVER_JVMFLAGS: `${WRONG} ${MORE}`, "java.env": `JVMFLAGS=${RIGHT}` },
  { JVMFLAGS: RIGHT, "java.env": `SERVER_JVMFLAGS="${WRONG} ${MORE}"` },
  { JVMFLAGS: `${WRONG} ${MORE}`, "java.env": `JVMFLAGS=${RIGHT}` },
  { JVMFLAGS: `${WRONG} ${MORE}`, "java.env": `JVMFLAGS="$JVMFLAGS ${RIGHT}"` },
  { JVMFLAGS: WRONG, "java.env": `unset JVMFLAGS; SERVER_JVMFLAGS=${RIGHT}` },
  { "java.env": `if [ -d "$ZOOBINDIR" ]; then JVMFLAGS=${RIGHT}; else JVMFLAGS=${WRONG}; fi` },
  { "java.env": 'JVMFLAGS=$(cat "$ZOOCFGDIR/more.txt")', "more.txt": RIGHT },
  { "java.env": 'JVMFLAGS="@$(cd "$ZOOCFGDIR"; pwd)/more.txt"', "more.txt": RIGHT },
  { "java.env": '. "$ZOOCFGDIR/more.sh"', "more.sh": `SERVER_JVMFLAGS=${RIGHT}` },
];

/** Replaces the script, as the manual says. */
function switchToEnsemble(home: string): void {
  copyFileSync("bin/zkServer.sh", join(home, "bin/zkServer.sh"));
}

const installers = [installApacheZooKeeper, installLauncherScripts];

await describeWithPeers("zkServer.sh beside ZooKeeper's", installers, () => {
  const cases = Object.entries(LAYOUTS).flatMap(([name, layout]) =>
    PLACES.map((place) => [name, place, layout] as const),
  );

  test.each(cases)("gives the same file and settings with %s and %j", async (_, place, layout) => {
    const home = temporaryFolder();
    await layOutRelease(home);
    const env: Record<string, string> = { ...layout.env, JAVA_HOME: join(home, "jdk") };
    for (const [name, text] of Object.entries(place)) {
      if (name.includes(".")) writeFiles(home, { [join(layout.conf, name)]: text });
      else env[name] = text;
    }
    const config = "dataDir=@HOME/data\nclientPort=2181";
    writeFiles(home, { [layout.file]: config, "jdk/bin/java": RECORDER, "bin/ensemble": RECORDER });
    const apache = await recordLaunch(home, layout.words, { env });
    switchToEnsemble(home);
    const ours = await recordLaunch(home, layout.words, { env });

    const files = [apache, ours].map(({ args }) => realpathSync(resolve(home, args.at(-1)!)));
    const file = realpathSync(join(home, layout.file));
    expect(files).toEqual([file, file]);
    const flags = apache.args.slice(0, -2);
    const running = propertiesOfProcess({ flags, env: apache.env, folder: home });
    expect(running.get("zookeeper.superUser")).toBe("right");
    const { readConfig } = await launchedLoader(file, { env: ours.env });
    expect(compareProperties(readConfig(), running)).toEqual([]);
  });

  test("prints the same, exits with the same codes, and requires the same login", async () => {
    const home = temporaryFolder();
    const [port = 0] = await findFreePorts(1);
    await layOutRelease(home);
    writeEnsembleScript(join(home, "bin"));
    writeFiles(home, {
      "etc/zoo.cfg": `dataDir=@HOME/data\nclientPort=${port}\nclientPortAddress=127.0.0.1
admin.enableServer=false\nfips-mode=false\nautopurge.purgeInterval=1
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider`,
      "conf/java.env": `SERVER_JVMFLAGS="-Dzookeeper.sessionRequireClientSASLAuth=true
        -Djava.security.auth.login.config=$ZOOCFGDIR/jaas -Dapp.password=launcher-password"`,
      "conf/jaas": `Server { org.apache.zookeeper.server.auth.DigestLoginModule required
        user_app="\${app.password}"; };`,
    });
    const pidFile = join(home, "data/zookeeper_server.pid");
    onTestFinished(() => {
      if (existsSync(pidFile)) process.kill(Number(readFileSync(pidFile, "utf8")), "SIGKILL");
    });

    const apache = await tellStory(home, port);
    switchToEnsemble(home);
    expect(await tellStory(home, port)).toEqual(apache);
    expect(apache).toEqual(expect.arrayContaining(["sessionClosedRequireSaslAuth", "written"]));
  });
});

/** Returns the results of a server's life, from before its start to after its stop. */
async function tellStory(home: string, port: number): Promise<string[]> {
  const run = async (action: string): Promise<string> => {
    const script = join(home, "bin/zkServer.sh");
    const options = { allowFailure: true, env: { JMXDISABLE: "true" } };
    const result = await runCommand(script, [action, join(home, "etc/zoo.cfg")], options);
    // ZooKeeper also prints the path of Java, and the state of JMX.
    const lines = `${result.stderr}${result.stdout}`.replaceAll(/^(?:\S+\/java|JMX .*)\n/gmu, "");
    return `${result.exitCode}: ${lines.replace(/process \d+/u, "process N")}`;
  };
  const write = async (options: Parameters<typeof connectOnce>[1]): Promise<string> => {
    try {
      await using client = await connectOnce(`127.0.0.1:${port}`, options);
      await client.setData("/", "");
      return "written";
    } catch (error) {
      return String((error as { code?: unknown }).code);
    }
  };
  const isServing = async () => (await askServerMode("127.0.0.1", port)) !== undefined;
  const story = [await run("status"), await run("stop"), await run("start")];
  await eventually("it serves", isServing);
  story.push(await run("start"), await run("status"), await write({}));
  const sasl = { mechanism: "digest-md5", user: "app", password: "launcher-password" } as const;
  story.push(await write({ sasl }), await run("stop"));
  await eventually("it has stopped", async () => !(await isServing()));
  return story;
}
