/**
 * Command lines that are run in this order against a real server. Each is the words after
 * `ensemble`. `$SERVER` is the server, `$NOBODY` a free port, `$DIR` a folder with `FILES`, and
 * `$APACHE` the data folder of a ZooKeeper server. `$SESSION` owns the node `/held`.
 */

export interface CommandCase {
  readonly line: string;
  /**
   * What counts besides the exit code: the text of standard output, the values of its JSON lines,
   * only the types of their fields, or nothing.
   */
  readonly output: "text" | "values" | "types" | "none";
  readonly input?: string;
  /** Needs `isProcess`, because the parser of options reads the variables of its process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Whether the command needs a process of its own. */
  readonly isProcess?: boolean;
}

export const FILES: Readonly<Record<string, string>> = {
  "good.cfg": "dataDir=$DIR/unused\nclientPort=$NOBODY_PORT\nadmin.enableServer=false\n",
  "into.cfg": "dataDir=$DIR/into\nclientPort=$NOBODY_PORT\nadmin.enableServer=false\n",
  "member.cfg":
    "dataDir=$DIR/member\ninitLimit=10\nsyncLimit=5\nstandaloneEnabled=false\nserver.1=127.0.0.1:2888:3888;$NOBODY\n",
  "member/myid": "1\n",
  "wrong.cfg": "dataDir=$DIR/unused\nclientPort=many\n",
  "misspelt.cfg": "dataDir=$DIR/unused\nclientPort=$NOBODY_PORT\nensemble.session.keyFiel=keys\n",
  "no-folder.cfg":
    "dataDir=$DIR/good.cfg/below\nclientPort=$NOBODY_PORT\nadmin.enableServer=false\n",
  "good.yaml":
    "apiVersion: ensemble.dev/v1\nkind: Ensemble\nmetadata:\n  name: good\nspec:\n  replicas: 3\n",
  "wrong.yaml": "apiVersion: ensemble.dev/v1\nkind: Ensemble\nspec:\n  replicas: many\n",
  "value.txt": "from a file\n",
  "log.1": "This is no transaction log, though its name says that it is one.\n",
  "alice.auth": "digest:alice:secret\n",
};

const text = (line: string, more?: Partial<CommandCase>): CommandCase => ({
  line,
  output: "text",
  ...more,
});
const values = (line: string): CommandCase => ({ line, output: "values" });
const types = (line: string): CommandCase => ({ line, output: "types" });
const code = (line: string, more?: Partial<CommandCase>): CommandCase => ({
  line,
  output: "none",
  ...more,
});
const shell = (line: string): CommandCase => text(`shell -s $SERVER ${line}`);
const json = (line: string): CommandCase => values(`shell -s $SERVER --json ${line}`);
const script = (...lines: string[]): CommandCase =>
  text("shell -s $SERVER", { input: `${lines.join("\n")}\n` });
const storing = (path: string) => (data: string) => script(`set ${path} ${data}`, `get ${path}`);

const isProcess = true;
const ALICE = "digest:alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=";
const LOG = "$APACHE/version-2/log.100000001";
const SNAPSHOT = "$APACHE/version-2/snapshot.200000010";
const OLDER_SNAPSHOT = "$APACHE/version-2/snapshot.100000017";

export const COMMAND_CASES: readonly CommandCase[] = [
  ...["--version", "-V", "version"].map((line) => text(line)),
  ...["--help", "help shell", "inspect --help"].map((line) => code(line)),
  ...["nonsense", "shell -s $SERVER --nonsense", "server", "inspect log", "recover"].map((line) =>
    code(line),
  ),

  ...["create /a one", "create /a/b two", "create /a/b/c three", "create /a/d four"].map(shell),
  ...["create -s /a/n- five", "create -c /box six", "create -t 3600000 /ttl seven"].map(shell),
  ...["create /bare", "get /bare", "create -e /mine eight", "stat /mine"].map(shell),
  ...["get /a", "get -s /a", "stat /a", "ls /a", "ls -s /a", "ls -R /a", "sync /a"].map(shell),
  ...["set /a new", "set -s -v 1 /a newer", "set -v 7 /a wrong"].map(shell),
  ...["create /a again", "get /none", "ls /none", "create /none/x y", "delete /a"].map(shell),
  ...["delete -v 7 /a/d", "delete -v 0 /a/d", "deleteall /a/b", "deleteall /none"].map(shell),
  ...["getAcl /a", `create /secret nine ${ALICE}:cdrwa`, "get /secret"].map(shell),
  ...["setAcl /bare world:anyone:ra", "getAcl -s /bare", "set /bare x", "whoami"].map(shell),
  ...["setAcl -v 7 /bare world:anyone:r", "setAcl /a nonsense", "config", "config -c"].map(shell),
  ...["reconfig -remove 1", "nonsense", "get", "get -Z /a", "get a//b"].map(shell),
  text("shell --server $SERVER/a --timeout 60000 ls /", { isProcess }),
  text("shell -s $SERVER get /missing", { isProcess }),
  code("shell -s $NOBODY -t 100 ls /"),
  script("addauth digest alice:secret", "get /secret", "getAcl /secret", "whoami"),
  script('create /quoted "two words"', "get /quoted", "set /quoted 'and more'", "get /quoted"),
  script("create -e /session x", "get /session", "quit", "get /none"),
  script("get /none", "get /a"),
  script("# a comment", "", "get /a"),
  script("get -w /a", "set /a watched", "sync /a"),
  ...["create /raw x", "create /escaped x"].map(shell),
  ...String.raw`C:\temp|"C:\\my files"|{"a":1}|a\"b`.split("|").map(storing("/raw")),
  ...String.raw`"{\"k\": 1}"|hello\ world|key='a b'|'it'\''s'|-5`
    .split("|")
    .map(storing("/escaped")),
  script(String.raw`create /escaped/my\ app two\ words`, String.raw`get /escaped/my\ app`),
  script("close", "get /a"),

  ...[`log ${LOG}`, `log --data ${LOG}`, `snapshot ${SNAPSHOT}`].map((w) => text(`inspect ${w}`)),
  text(`inspect snapshot --summary ${SNAPSHOT}`),
  text(`inspect compare -n 1 -b 1 ${OLDER_SNAPSHOT} ${SNAPSHOT}`),
  text(`inspect summary ${SNAPSHOT} / 2`),
  text("inspect verify $APACHE"),
  types(`inspect log --json --data ${LOG}`),
  types(`inspect snapshot --json --data ${SNAPSHOT}`),
  ...["log $DIR/log.1", "log $DIR/log.2", "verify $DIR/none"].map((w) => code(`inspect ${w}`)),

  code("server --check $DIR/good.cfg", { isProcess }),
  code("server --check $DIR/wrong.cfg"),
  code("server --check $DIR/none.cfg"),
  code("server $DIR/wrong.cfg", { isProcess }),
  code("server $DIR/no-folder.cfg", { isProcess }),
  code("recover $DIR/good.cfg"),
  code("up $DIR/wrong.yaml", { isProcess }),

  types("version --json"),
  text("shell get /a", { env: { ENSEMBLE_SERVER: "$SERVER" }, isProcess }),
  text("shell -s $SERVER --auth-file $DIR/alice.auth get /secret"),
  text("shell -s $SERVER --stop-on-error", { input: "get /none\nget /a\n" }),
  text("shell -server $SERVER get /none", { isProcess }),
  ...["create -p /t/u/v deep", "create --file $DIR/value.txt /t/f", "get -b /t/f"].map(shell),
  ...["get -x /t/f", "get --file - /t/f", "set -b /t/u AAEC/w==", "tree /t"].map(shell),
  ...["find /t --name v", "find /t --bytes >4", "getAllChildrenNumber /t"].map(shell),
  ...["cp -r /t /t2", "diff /t /t2", "mv /t2/f /t2/g", "diff /t /t2"].map(shell),
  ...["setquota -n 5 /t2", "listquota /t2", "delquota /t2", "deleteall --dry-run /t2"].map(shell),
  ...["get /t/u/v", "get -s /t/u", "ls /t", "ls -R /t", "stat /t", "getAcl /t"].map(json),
  ...["create /j x", "set -s /j y", "delete /j", "tree /t", "find /t", "whoami"].map(json),
  ...["getAllChildrenNumber /t", "diff /t /t2", "deleteall /t2"].map(json),
  ...["get /none", "create /t x", "get /secret"].map((w) => types(`shell -s $SERVER --json ${w}`)),
  types("shell -s $SERVER --json config"),
  script("cd /t", "pwd", "get u/v", "create -e e x", "getEphemerals /t"),

  code("status -s $SERVER -t 60000"),
  types("status -s $SERVER -t 60000 --json"),
  types("status -s $NOBODY -t 100 --json"),
  types("top -s $SERVER -t 60000 --once --json"),
  types("doctor -s $SERVER -t 60000 --only voters --json"),
  code("doctor -s $SERVER -t 60000 --only voters --strict"),
  types("runbook --json EnsembleHasNoLeader"),
  ...["runbook", "runbook nonsense", "completion bash", "completion nonsense"].map((w) => code(w)),
  types(`inspect verify --json $APACHE`),
  types(`inspect summary --json ${SNAPSHOT}`),
  types(`inspect compare --json ${OLDER_SNAPSHOT} ${SNAPSHOT}`),
  types("inspect keys --json $APACHE"),
  text("inspect log $APACHE --path /first --type delete"),
  types("blame --json $APACHE /first"),

  values("export /t -s $SERVER"),
  code("export /t -s $SERVER -o $DIR/t.jsonl"),
  code("export /none -s $SERVER"),
  values("import $DIR/t.jsonl -s $SERVER --to /imported --dry-run --json"),
  values("import $DIR/t.jsonl -s $SERVER --to /imported --json"),
  shell("get /imported/u/v"),
  code("import $DIR/value.txt -s $SERVER"),
  types("mirror start $SERVER/t $SERVER/mirrored --once --json"),
  shell("get /mirrored/u/v"),
  ...["status", "stop", "resume"].map((word) => types(`mirror ${word} $SERVER/mirrored --json`)),

  types("backup keygen $DIR/backup.key --json"),
  code("backup keygen $DIR/backup.key"),
  types("backup create $DIR/archive -s $SERVER --json"),
  ...["list", "verify", "drill"].map((word) => types(`backup ${word} $DIR/archive --json`)),
  types("backup prune $DIR/archive --keep 7d --json"),
  values("backup export $DIR/archive /t"),
  types("restore $DIR/archive $DIR/restored --json"),
  code("restore $DIR/archive $DIR/restored"),
  code("backup verify $DIR/none"),

  text("lock /lock -s $SERVER -- echo held", { isProcess }),
  code("lock /lock -s $SERVER -- false"),
  code("lock /lock -s $SERVER -- $DIR/none"),
  code("lock /lock -s $SERVER -- $DIR/value.txt"),
  code("lock /lock --nonsense", { isProcess }),
  code("lock /lock -s $NOBODY -t 100 -- true"),
  // A node with the name of Curator's locks stands for another holder.
  ...["create /taken", "create -s /taken/_c_other-lock-"].map(shell),
  code("lock /taken -s $SERVER --wait 0 -- true"),
  code("elect /election -s $SERVER --status"),
  code("elect /election -s $SERVER -- true"),
  code("run-once /once -s $SERVER -- false"),
  code("run-once /once -s $SERVER -- true"),

  ...["docs", "docs start/local", "docs tools/doctor#voters", "docs nonsense"].map((w) => code(w)),
  code("sessions -s $SERVER -t 60000 --sort watches --limit 5"),
  types("sessions -s $SERVER -t 60000 --json /held"),
  code("sessions -s $NOBODY -t 100"),
  ...["nonsense", "0x1"].map((id) => code(`end-session -s $SERVER -t 60000 ${id}`)),
  types("end-session -s $SERVER -t 60000 --json $SESSION"),
  shell("stat /held"),
  ...["", " --to 1", " --to 7"].map((to) => code(`transfer-leader -s $SERVER -t 60000${to}`)),
  code("restore $DIR/archive --into $DIR/into.cfg"),
  types("restore $DIR/archive --into $DIR/into.cfg --json"),
  code("restore $DIR/archive $DIR/late --zxid 0x7f00000000"),
  code("backup verify $DIR/archive --ensemble zookeeper~1"),
  text("shell -s $SERVER get /secret", {
    env: { ENSEMBLE_AUTH: "digest:alice:secret" },
    isProcess,
  }),

  types("rebalance -s $SERVER -t 60000 --json"),
  code("rebalance -s $NOBODY -t 100"),
  code("changes /t -s $SERVER --after 0x100000001 --history other"),
  code("changes /t -s $SERVER --after nonsense"),
  code("changes /secret -s $SERVER"),
  ...["good", "member"].map((name) => code(`rejoin $DIR/${name}.cfg`)),
  code("restore $DIR/archive --into $DIR/member.cfg --yes"),
  types("rejoin $DIR/member.cfg --json"),
  types("rejoin $DIR/member.cfg --accept-data-loss --json"),

  // `zoo.cfg` belongs to `$SERVER`. No server runs with `good.cfg`.
  ...["zoo", "good", "none"].map((name) => code(`reload $DIR/${name}.cfg`, { isProcess })),
  code("restore $DIR/archive --into $DIR/member.cfg --yes -D zookeeper.snapCount=1000"),
  code("rejoin $DIR/member.cfg --accept-data-loss -D zookeeper.snapCount=1000"),

  ...["-t 1min --session-timeout 1m30s get /a", "create -t 1h /hour x", "-t 5x get /a"].map(shell),
  code("status -s $SERVER -t 1m"),
  code("mirror start $SERVER/t $SERVER/mirrored --once -t 60s --rescan 1h"),
  ...["6mo", "90min", "60m"].map((keep) => code(`backup prune $DIR/archive --keep ${keep}`)),
  text("shell get /a -s $SERVER", { env: { ENSEMBLE_SERVER: "$NOBODY" }, isProcess }),
  code("server --check $DIR/misspelt.cfg", { isProcess }),
  code("backup create $DIR/archive -s $SERVER --continues nonsense"),
  code("backup list s3:/bucket"),
  code("docs internals/decisions/0034-change-feed"),
  code("docs tenant"),
  code("up --check $DIR/good.yaml"),
  code("up --check $DIR/wrong.yaml"),
  code("backup create $DIR/archive -s $SERVER --restored-to nonsense"),
];
