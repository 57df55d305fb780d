/** Settings in the variables and scripts that Java and ZooKeeper's launchers read. */
import { describe, expect, test } from "vitest";
import { ConfigError, compareProperties, parseServerConfig } from "../../src/config/index.ts";
import { propertiesOfProcess, readLaunch, type Variables } from "../../src/config/index.ts";
import { readMemberSource } from "../../src/operator/in-pod/member-source.ts";

const FILE = "/etc/zookeeper/conf/zoo.cfg";
const SCRIPT = "/etc/zookeeper/conf/java.env";
const START = "dataDir=/data\nclientPort=2181\nautopurge.purgeInterval=1\n";

function load(env: Variables, files: Record<string, string> = {}, lines = "", isServer = false) {
  const source = readLaunch(FILE, env, [], { readFile: (path) => files[path] ?? null, isServer });
  const config = parseServerConfig(START + lines, FILE, () => null, source);
  return { ...config, config, told: config.warnings.map(({ message }) => message) };
}

describe("A variable", () => {
  test.each([
    ...["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "JAVA_OPTS", "KAFKA_OPTS"],
    ...["KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_JMX_OPTS", "EXTRA_ARGS"],
  ])("%s applies, and is named", (name) => {
    const { snapCount, told } = load({ [name]: "-Dzookeeper.snapCount=7" });
    expect([snapCount, told]).toEqual([7, [`${name}: sets snapCount`]]);
  });

  test("wins in Java's order, and the loser is named", () => {
    const flag = (count: number): string => `-Dzookeeper.snapCount=${count}`;
    const env = { JAVA_TOOL_OPTIONS: flag(5), KAFKA_OPTS: flag(6), SERVER_JVMFLAGS: flag(7) };
    expect(load(env)).toMatchObject({
      snapCount: 7,
      told: ["JAVA_TOOL_OPTIONS", "KAFKA_OPTS"].map(
        (name) => `${name}: -Dzookeeper.snapCount: has no effect: SERVER_JVMFLAGS sets it`,
      ),
    });
    expect(load({ ...env, _JAVA_OPTIONS: flag(8) }).snapCount).toBe(8);
    expect(load({ KAFKA_OPTS: flag(6) }, {}, "snapCount=9").told).toEqual([
      `KAFKA_OPTS: -Dzookeeper.snapCount: has no effect: ${FILE}:4 sets it`,
    ]);
  });

  test("of Java may have quotes, and may name a file of flags", () => {
    const env = { JDK_JAVA_OPTIONS: `'-Dzookeeper.superUser=a b' @/flags` };
    const { settings } = load(env, {
      "/flags": "# -Dzookeeper.skipACL=yes\n-Djute.maxbuffer=9999",
    });
    expect([settings.get("superUser"), settings.get("jute.maxbuffer")]).toEqual(["a b", "9999"]);
    expect(settings.has("skipACL")).toBe(false);
  });

  test("from which a launcher makes a flag counts as that flag", () => {
    const loaded = load({ ZOO_DATADIR_AUTOCREATE_DISABLE: "1", ZK_SERVER_HEAP: "512" });
    expect(loaded.dataDirAutocreate).toBe(false);
    expect(loaded.told).toContain("-Xmx512m: no effect: this server is not a Java program");
  });

  test("of another program is named if it has a setting that is not in force", () => {
    const env = { PULSAR_EXTRA_OPTS: "-Djute.maxbuffer=9999 -Dpulsar.x=1" };
    expect(load(env).told).toEqual([
      expect.stringMatching(/^PULSAR_EXTRA_OPTS: -Djute.maxbuffer: has no effect: this server/u),
    ]);
    expect(load({ ...env, JVMFLAGS: "-Djute.maxbuffer=9999" }).told).toEqual([]);
    expect(load({ CLIENT_JVMFLAGS: "-Djute.maxbuffer=9999" }).told).toEqual([]);
  });

  test("cannot give a member guessable session passwords behind the operator's back", () => {
    const JVMFLAGS = "-Dzookeeper.ensemble.session.passwords=zookeeper";
    expect(() => readMemberSource({ JVMFLAGS })).toThrow("spec.config");
  });

  test("that a member does not read is named", () => {
    const source = readMemberSource({ KAFKA_OPTS: "-Dzookeeper.snapCount=7" });
    expect(parseServerConfig(START, FILE, () => null, source).warnings).toMatchObject([
      { code: "no_effect", message: expect.stringMatching(/^KAFKA_OPTS: /u) as unknown },
    ]);
  });
});

describe("A script", () => {
  test.each([
    ["/etc/zookeeper/conf/environment", "JAVA_OPTS"],
    ["/etc/default/zookeeper", "JAVA_OPTS"],
    ["/etc/zookeeper/conf/zookeeper-env.sh", "SERVER_JVMFLAGS"],
    [SCRIPT, "JVMFLAGS"],
  ])("%s applies, and is named", (file, name) => {
    const { snapCount, told } = load({}, { [file]: `${name}="-Dzookeeper.snapCount=7"\n` });
    expect([snapCount, told]).toEqual([7, [`${file}: ${name}: sets snapCount`]]);
  });

  test.each([
    [`export JVMFLAGS="$JVMFLAGS -Dzookeeper.superUser=$ZOOCFGDIR/a"`, "/etc/zookeeper/conf/a"],
    [`U=a; JVMFLAGS='-Dx=$U '-Dzookeeper.superUser=\${U} # JVMFLAGS=`, "a"],
    [`JVMFLAGS="-Xmx1g \\\n  -Dzookeeper.superUser=\${U:-b}"\r\nexport JVMFLAGS`, "b"],
    [`JVMFLAGS=-Xmx1g\nJVMFLAGS+=" -Dzookeeper.superUser=c"`, "c"],
    [`if true; then\n  if a; then A=1; fi\nfi\nJVMFLAGS=-Dzookeeper.superUser=d`, "d"],
    [`JVMFLAGS=-Dzookeeper.superUser=e\n[ -n "$A" ] && JVMFLAGS="$JVMFLAGS -Xmx1g"`, "e"],
    [`JVMFLAGS=\${JVMFLAGS:-"-Xmx1g -Dzookeeper.superUser=i"}`, "i"],
    [`JVMFLAGS="\${JVMFLAGS:-"-Xmx1g"} -Dzookeeper.superUser=j"`, "j"],
    [`JVMFLAGS="-Da=$(date +"%F %T") -Dzookeeper.superUser=k"`, "k"],
    [`JVMFLAGS=-Dzookeeper.superUser=f\nJVMFLAGS=-Xmx1g`, undefined],
    [`JVMFLAGS=-Dzookeeper.superUser=g\nunset JVMFLAGS`, undefined],
    [`# JVMFLAGS=-Dzookeeper.superUser=h\nCLIENT_JVMFLAGS=-Dzookeeper.superUser=h`, undefined],
  ])("is followed as by a shell: %j", (script, user) => {
    expect(load({}, { [SCRIPT]: script }).settings.get("superUser")).toBe(user);
  });

  test.each([
    `if [ -f /a ]; then export JVMFLAGS="-DKEY=7"; fi`,
    `test -f /a &&\n  JVMFLAGS=-DKEY=7`,
    `case $A in\n  b) JVMFLAGS=-DKEY=7 ;;\nesac`,
    `f() {\n  JVMFLAGS=-DKEY=7\n}`,
    `JVMFLAGS="-DKEY=$(cat /a)"`,
    "JVMFLAGS=`echo -DKEY=7`",
    `JVMFLAGS=-DKEY=$ZOOBINDIR/a`,
    `if a; then B=7; fi; JVMFLAGS=-DKEY=$B`,
  ])("that needs a shell is named, and refused for a protecting setting: %j", (script) => {
    const withKey = (key: string, env: Variables = {}) =>
      load(env, { [SCRIPT]: script.replace("KEY", `zookeeper.${key}`) });
    const { settings, told } = withKey("snapCount");
    expect(settings.has("snapCount")).toBe(false);
    expect(told.join()).toContain(`${SCRIPT}: JVMFLAGS: -Dzookeeper.snapCount: has no effect`);
    expect(() => withKey("superUser")).toThrow(/java\.env: .*superUser: expected a plain/u);
    const decided = withKey("superUser", { SERVER_JVMFLAGS: "-Dzookeeper.superUser=me" });
    expect(decided.settings.get("superUser")).toBe("me");
  });

  test.each([
    ": ${JVMFLAGS:=FLAG}",
    "eval 'JVMFLAGS=FLAG'",
    'X=(FLAG)\nJVMFLAGS="${X[*]}"',
    '. "/more.sh"',
  ])("that sets a protecting setting by a command is refused: %j", (script) => {
    const flag = "-Dzookeeper.superUser=me";
    const files = { [SCRIPT]: script.replace("FLAG", flag), "/more.sh": `JVMFLAGS=${flag}` };
    expect(() => load({}, files)).toThrow(/superUser: expected a plain/u);
  });

  test("that includes a file in the home directory is followed there", () => {
    const files = { [SCRIPT]: ". ~/more", "/zk/more": "JVMFLAGS=-Dzookeeper.superUser=me" };
    expect(() => load({ HOME: "/zk" }, files)).toThrow(/superUser: expected a plain/u);
  });

  test("loses to the variables of the service, also with a value that would be refused", () => {
    const files = { [SCRIPT]: "JVMFLAGS=-Dzookeeper.ssl.ocsp=true" };
    expect(() => load({}, files)).toThrow(/ssl\.ocsp/u);
    expect(load({ SERVER_JVMFLAGS: "-Dzookeeper.ssl.ocsp=false" }, files).told).toEqual([
      expect.stringContaining("has no effect: SERVER_JVMFLAGS sets it"),
    ]);
  });

  test("that includes another, or cannot be read, is named", () => {
    expect(load({}, { [SCRIPT]: "[ -f /a ] && . /a" }).told.join()).toContain("includes /a");
    const readFile = (file: string): null => {
      if (file === SCRIPT) throw new ConfigError({ file, expected: "a file that can be read" });
      return null;
    };
    const { warnings } = readLaunch(FILE, {}, [], { readFile });
    expect(warnings).toMatchObject([{ message: expect.stringContaining(SCRIPT) as unknown }]);
    expect(() => readLaunch(FILE, {}, [], { readFile, isServer: true })).toThrow(SCRIPT);
    const filesRead = new Set<string>();
    readLaunch(FILE, {}, [], { readFile: () => "", filesRead });
    expect(() => readLaunch(FILE, {}, [], { readFile, filesRead })).toThrow(SCRIPT);
  });

  test("that may change its own protecting setting is refused", () => {
    const withKey = (key: string, last: number) =>
      load({}, { [SCRIPT]: `JVMFLAGS=-D${key}=5\n[ -f /a ] && JVMFLAGS=-D${key}=${last}` });
    expect(() => withKey("zookeeper.superUser", 7)).toThrow(/superUser: expected a plain/u);
    expect(withKey("zookeeper.superUser", 5).settings.get("superUser")).toBe("5");
    expect(withKey("zookeeper.snapCount", 7).snapCount).toBe(5);
  });

  test("in ZOOCFGDIR applies too, and wins over one beside the file", () => {
    const files = {
      [SCRIPT]: 'JVMFLAGS="-Dzookeeper.snapCount=5 -Dzookeeper.superUser=me"',
      "/opt/conf/java.env": "JVMFLAGS=-Dzookeeper.snapCount=7",
    };
    const { snapCount, settings } = load({ ZOOCFGDIR: "/opt/conf" }, files);
    expect([snapCount, settings.get("superUser")]).toEqual([7, "me"]);
  });

  test("cannot make a value grow without end", () => {
    const script = `JVMFLAGS=x\n${'JVMFLAGS="$JVMFLAGS$JVMFLAGS"\n'.repeat(60)}`;
    expect(load({}, { [SCRIPT]: script }).told.join()).toContain("a part has no effect");
  });
});

describe("Flags that may hide a security setting", () => {
  const LOGIN = "zookeeper.sessionRequireClientSASLAuth=true";
  const others = { "/outer.sh": ". /inner.sh", "/inner.sh": "MORE=$(cat /a)", "/plain.sh": "A=1" };
  const inScript = (script: string, isServer = true) =>
    load({}, { ...others, [SCRIPT]: script }, "", isServer);

  test.each([
    `JVMFLAGS="$(cat /a)"`,
    `JVMFLAGS=$(cat $(dirname /a)/b)`,
    'SERVER_JVMFLAGS="-Xmx1g `cat /a`"',
    `MORE=$(cat /a); JVMFLAGS="-Xmx1g $MORE"`,
    `if a; then JVMFLAGS="-Xmx1g $(cat /a)"; fi`,
    `JVMFLAGS="-Dzookeeper.$(cat /a)"`,
    `if a; then KEY=superUser; fi; JVMFLAGS="-Dzookeeper.$KEY=me"`,
    `[ -f /a ] && JVMFLAGS=@/a`,
    `read -r JVMFLAGS </a`,
    `IFS= read -r JVMFLAGS </a`,
    `while read -r flag; do JVMFLAGS="$JVMFLAGS $flag"; done </a`,
    `while read; do JVMFLAGS+=" $REPLY"; done </a`,
    `for flag in $(cat /a); do JVMFLAGS="$JVMFLAGS $flag"; done`,
    `if MORE=$(cat /a); then JVMFLAGS=$MORE; fi`,
    `if a; then MORE=-Xmx1g; else MORE=$(cat /a); fi; JVMFLAGS=$MORE`,
    `if a; then KEY=$(cat /a); JVMFLAGS="-Xmx1g -Dzookeeper.$KEY"; fi`,
    `f() { local more=$(cat /a); JVMFLAGS=$more; }; f`,
    `printf -v JVMFLAGS %s "$(cat /a)"`,
    ': "${JVMFLAGS:=$(cat /a)}"',
    'JVMFLAGS=${JVMFLAGS:-"$(cat /a)"}',
    `JVMFLAGS="-Xmx1g $(cat "$(dirname "$0")/a")"`,
    `. <(cat /a)`,
    `. ~/more.sh`,
    `eval "$(cat /a)"`,
    `export $(cat /a)`,
    `. "$(dirname "$0")/more.sh"`,
    `. /outer.sh; JVMFLAGS=$MORE`,
    `. ${SCRIPT}`,
  ])("stop a server, and warn other commands: %j", (script) => {
    expect(() => inScript(script)).toThrow(/java\.env: .*may (?:hold|set) security flags/u);
    expect(inScript(script, false).told.join()).toContain("security flags");
  });

  test.each([
    `JVMFLAGS="-Xmx$(cat /a)m -Dzookeeper.log.dir=$ZOOBINDIR/$(hostname)"`,
    `if a; then HEAP=$(cat /a); fi; JVMFLAGS=-Xmx\${HEAP}m`,
    `if a; then JVMFLAGS="$JVMFLAGS -Xmx$(cat /a)m"; fi`,
    `if a; then HEAP=$(cat /a); JVMFLAGS="$JVMFLAGS -Xmx\${HEAP}m"; fi`,
    `MEMORY=$(cat /a); JVMFLAGS="-Xmx$(( $MEMORY / 2 ))m -Dzookeeper.superUser=me"`,
    `JVMFLAGS="-Xmx$(awk '{ print int($1 / 2) }' /a)m -Dzookeeper.superUser=me"`,
    `JVMFLAGS="-Dzookeeper.log.dir=$(dirname "$(readlink -f "$0")")/logs"`,
    'JVMFLAGS=${JVMFLAGS:-"-Xmx1g"}',
    ': "${JVMFLAGS:=-Xmx1g}"',
    `for flag in -Xmx1g -Xms1g; do JVMFLAGS="$JVMFLAGS $flag"; done`,
    `for jar in $(ls /a); do JVMFLAGS="$JVMFLAGS -javaagent:$jar"; done`,
    `while read -r jar; do CLASSPATH=$CLASSPATH:$jar; done </a`,
    `JVMFLAGS="$NOT_SET -Xmx1g"`,
    `export JAVA_HOME=$(dirname /a); CLIENT_JVMFLAGS=$(cat /a)`,
    `. /plain.sh; [ -f /absent ] && . /absent`,
  ])("are not in %j", (script) => {
    expect(inScript(script).told.join()).not.toContain("security flags");
  });

  test.each([
    [`"-D${LOGIN}"`, "word 1 is not a flag"],
    [`'-Xmx1g -D${LOGIN}'`, "word 1 is not a flag"],
    [`-Xmx1g -D ${LOGIN}`, "word 3 is not a flag"],
    [`\u2013D${LOGIN}`, "word 1 is not a flag"],
    [`-d${LOGIN}`, "word 1 is not a flag"],
    ["-Dzookeeper.ssl.keyStore.password=open sesame", "word 2 is not a flag"],
    ["@/absent", "'/absent' to exist"],
    ["-Dzookeeper.ssl.keyStore.password=a @b", "the file of flags after '@' to exist"],
  ])("stop a server if Java would not start with them: %j", (JVMFLAGS, text) => {
    const start = () => load({ JVMFLAGS }, {}, "", true);
    expect(start).toThrow(new RegExp(`^JVMFLAGS: expected (?!.*sesame).*${text}$`, "u"));
  });

  test.each([
    `"-Xmx1g"`,
    "-d64 --add-opens a/b=c -cp /a -Dzookeeper.superUser=me",
    "-name zookeeper -loggc -Dzookeeper.superUser=me",
  ])("are not in the variable %j", (JVMFLAGS) => {
    const { told } = load({ JVMFLAGS }, {}, "", true);
    expect(told).toEqual([expect.stringContaining("not a Java program")]);
  });
});

test("a home directory that is closed since the server dropped root causes no warning", () => {
  const readFile = (file: string): null => {
    if (file.startsWith("/root/")) throw new ConfigError({ file, expected: "a readable file" });
    return null;
  };
  const { warnings } = readLaunch(FILE, { HOME: "/root" }, [], { readFile, isServer: true });
  expect(warnings).toEqual([]);
});

test("the JAAS file in the home folder is named", () => {
  const { told } = load({ HOME: "/home/zk" }, { "/home/zk/.java.login.config": "Server { };" });
  expect(told).toEqual([expect.stringMatching(/^\/home\/zk\/\.java\.login\.config: .*no effect/u)]);
});

test("a comparison names what a running ZooKeeper has otherwise, without secrets", () => {
  const running = propertiesOfProcess({
    flags: [
      ...["-Xmx1g", "-Djute.maxbuffer=10485760", "-Dzookeeper.maxCnxns=0x10"],
      ...[
        "-Dzookeeper.snapCount=5",
        "-Dzookeeper.forceSync=yes",
        "-Dzookeeper.nio.numWorkerThreads=2",
      ],
      "-Dzookeeper.ssl.keyStore.password=sesame",
    ],
    env: { _JAVA_OPTIONS: "-Dzookeeper.preAllocSize=64" },
    folder: "/",
  });
  const flags = "-Dzookeeper.maxCnxns=16 -Dzookeeper.preAllocSize=32 -Dzookeeper.enforceQuota=true";
  const { config } = load({ JVMFLAGS: flags }, {}, "snapCount=9");
  expect(compareProperties(config, running)).toEqual([
    "it runs with -Djute.maxbuffer=10485760, which is not set here",
    "it runs with -Dzookeeper.ssl.keyStore.password=***, which is not set here",
    "it runs with -Dzookeeper.preAllocSize=64, which is 32 here",
    "it runs without enforceQuota=true, which JVMFLAGS sets here",
  ]);
});

describe("The variables of the systemd unit", () => {
  const UNIT = "/etc/default/ensemble";
  const FLAG = "-Dzookeeper.snapCount=7";

  test.each([
    `SERVER_JVMFLAGS="-Xmx1g ${FLAG}"`,
    `SERVER_JVMFLAGS='-Xmx1g\n${FLAG}'`,
    `# It's a comment\n SERVER_JVMFLAGS = -Xmx1g ${FLAG}\r\n;JVMFLAGS=${FLAG}0`,
    `JVMFLAGS=${FLAG}0\nJVMFLAGS=-Xmx1g \\\n${FLAG}\nexport JVMFLAGS=${FLAG}1`,
  ])("are parsed as by systemd, and override the scripts: %j", (text) => {
    expect(load({}, { [UNIT]: text, [SCRIPT]: `JVMFLAGS=${FLAG}2` }).snapCount).toBe(7);
  });

  test("cause no warning in the service, which has them already", () => {
    expect(load({ JVMFLAGS: FLAG }, { [UNIT]: `JVMFLAGS=${FLAG}` }).told).toEqual([]);
  });

  test("stop a server that cannot read them, unless systemd has", () => {
    const readFile = (file: string): null => {
      if (file === UNIT) throw new ConfigError({ file, expected: "a file that can be read" });
      return null;
    };
    const read = (file: string, env: Variables, isServer: boolean) =>
      readLaunch(file, env, [], { readFile, isServer }).warnings?.map(({ message }) => message);
    expect(() => read(FILE, {}, true)).toThrow(`${UNIT}: expected a file that can be read`);
    expect(read(FILE, {}, false)).toEqual([expect.stringContaining(UNIT)]);
    expect(read(FILE, { INVOCATION_ID: "1" }, true)).toEqual([]);
    expect(read("/home/zoo.cfg", {}, true)).toEqual([]);
  });

  test("apply outside /etc/zookeeper only to the file that the unit names", () => {
    const files: Variables = {
      [UNIT]: `JVMFLAGS=${FLAG}`,
      "/etc/systemd/system/ensemble.service": "ExecStart=ensemble server /opt/zoo.cfg\n",
    };
    const read = (file: string) =>
      readLaunch(file, {}, [], { readFile: (path) => files[path] ?? null });
    expect(read("/opt/zoo.cfg").properties).toHaveLength(1);
    expect(read("/home/zoo.cfg").properties).toEqual([]);
  });
});
