/** What can be wrong with one member: the words for the table, and the step that fixes it. */
import { describeFix, type AlertName } from "../../health/index.ts";

/** The words for a problem. `who` is the member, such as "server 2 (zk2:2181)". */
type Wording = readonly [state: string, step: (who: string) => string];

/** A server refuses to start as the observer of a single voter without that setting. */
export const LEADERS_LINES = "the leader's server.N lines and standaloneEnabled=false";

const readLog = (who: string): string => `wait for ${who}; if this lasts, read its log`;

const chooseHistory = (who: string): string =>
  `choose between the data of ${who} and that of the others: 'ensemble status' has the commands`;

const fixOf = (alert: AlertName) => (who: string) => `look at ${who}: ${describeFix(alert)}`;

/** In the order in which to deal with them: causes come before their effects. */
const wordings = {
  otherEnsemble: [
    "other ensemble",
    (who) => `take ${who} out of the clients' connection strings, or correct its server.N lines`,
  ],
  wrongEnsemble: [
    "foreign disk",
    (who) =>
      `give ${who} its own data folder back; ` +
      "or, to give up what only this folder has, move it away",
  ],
  otherBranch: ["other branch", chooseHistory],
  lostWrites: ["has more writes", chooseHistory],
  laterHistory: ["later history", chooseHistory],
  formerVoters: [
    "former voters",
    (who) => `end the wait of ${who} for former voters: set ${LEADERS_LINES} there, and restart`,
  ],
  tooFewWholeDisks: [
    "too few disks",
    (who) => `bring the lost disks back, or run 'ensemble recover zoo.cfg' on ${who}`,
  ],
  diskFull: ["disk full", (who) => `make space on the disk of ${who}; it continues by itself`],
  diskStalled: [
    "disk stalled",
    (who) => `check the disk of ${who} with 'iostat -x 1' and 'dmesg', or replace it`,
  ],
  writesHang: [
    "writes hang",
    (who) => `find the disk that hangs with 'iostat -x 1' and 'dmesg', first on ${who}`,
  ],
  wrongId: [
    "wrong myid",
    (who) =>
      `another server has the id of ${who}: compare the file myid of both with their ` +
      "server.N lines, and correct and restart only the one that differs",
  ],
  portTaken: [
    "port taken",
    (who) =>
      `see with 'ss -tanp' what holds the port of ${who}: ` +
      "end another program, but correct myid if it is a server of this ensemble",
  ],
  cannotListen: [
    "cannot listen",
    (who) => `correct the file myid of ${who}, its server.N line, or its DNS name, and restart it`,
  ],
  wrongAddress: [
    "wrong address",
    (who) =>
      `correct the server.N lines of ${who} and restart it, or correct its DNS or /etc/hosts`,
  ],
  portClosed: [
    "port closed",
    (who) =>
      `open the quorum and election ports of ${who} to the other servers, ` +
      "and check that they resolve its name to its address",
  ],
  cannotDial: [
    "cut off",
    (who) =>
      `let ${who} through to the quorum and election ports of ` +
      "the others: check its firewall and its routes",
  ],
  peerTlsFails: [
    "quorum TLS fails",
    (who) =>
      `give ${who} a valid certificate for the host of its server.N line, and ` +
      "the trust store and the ssl.quorum settings of the others",
  ],
  peerLoginFails: [
    "login fails",
    (who) =>
      `give ${who} the JAAS password or keytab and the quorum.auth ` +
      "settings of the others, and restart it",
  ],
  connectionRefused: [
    "not running",
    (who) => `start ${who}; if it ends or is still loading its data, its log tells why`,
  ],
  silent: [
    "frozen",
    (who) => `look at the process of ${who}: stopped, swapping or out of CPU? Resume or restart it`,
  ],
  unreachable: ["unreachable", (who) => `check the machine of ${who}, and the network to it`],
  unknownHost: ["unknown host", (who) => `check the name of ${who} in the DNS`],
  tlsFailed: ["TLS fails", (who) => `check --tls-ca, --tls-cert and the certificate of ${who}`],
  closed: [
    "hangs up",
    (who) =>
      `check whether ${who} allows this host no more connections (maxClientCnxns), ` +
      "or needs --tls or --tls-cert",
  ],
  badAnswer: ["no ZooKeeper", (who) => `check the port of ${who}: another service answers there`],
  noAddress: [
    "no address",
    (who) => `name all servers with -s, because the configuration has no client port for ${who}`,
  ],
  notMember: [
    "not a member",
    (who) => `add ${who} with 'reconfig', or take it out of the clients' connection strings`,
  ],
  staleLeader: [
    "former leader",
    (who) => `check the network of ${who}; restart it if it does not step down`,
  ],
  recovering: ["loads its data", readLog],
  resyncingAfterDamage: [
    "damaged history",
    (who) => `check the disk of ${who}; it votes again when a leader has sent it all data`,
  ],
  joinFails: [
    "cannot join",
    (who) =>
      `check the network between ${who} and the other servers, also for packets of ` +
      "full size ('ping -M do -s 1472'), and then its disk and its log",
  ],
  behind: ["behind", (who) => `check the disk and the network of ${who}; 'top' shows the load`],
  notInSync: ["not in sync", (who) => `check the network between ${who} and the leader`],
  synchronising: ["synchronising", readLog],
  incompleteDisk: [
    "empty disk",
    (who) => `wait until a leader has sent ${who} all data; it has no vote before that`,
  ],
  readOnly: [
    "reads only",
    (who) => `check that ${who} reaches the other servers' quorum and election ports`,
  ],
  lookingForLeader: [
    "has no leader",
    (who) => `check that ${who} reaches the other servers' quorum and election ports`,
  ],
  notServing: ["does not serve", (who) => `read the log of ${who}`],
  otherData: ["other data", fixOf("EnsembleTreesDiffer")],
  hadOtherData: ["had other data", fixOf("EnsembleHistoryDamaged")],
  filesMissing: ["files missing", fixOf("EnsembleFilesDeleted")],
  diskNearlyFull: ["disk nearly full", fixOf("EnsembleVolumeFills")],
  certificateExpired: ["certificate expired", fixOf("EnsembleCertificateExpires")],
  crlExpired: ["CRL expired", fixOf("EnsembleCrlExpires")],
  reloadFails: [
    "reload fails",
    (who) =>
      `correct the files of ${who}, and repeat the admin ` +
      "command 'reload': a restart would fail now",
  ],
  fault: ["has a fault", (who) => `read the log of ${who}`],
} as const satisfies Record<string, Wording>;

export type Problem = keyof typeof wordings;

const problems = Object.keys(wordings) as readonly Problem[];

/** The problems of a member that serves, by the alerts whose faults they are. */
const FAULTS: ReadonlyMap<string, Problem> = new Map<AlertName, Problem>([
  ["EnsembleTreesDiffer", "otherData"],
  ["EnsembleHistoryDamaged", "hadOtherData"],
  ["EnsembleFilesDeleted", "filesMissing"],
  ["EnsembleVolumeFills", "diskNearlyFull"],
  ["EnsembleCertificateExpires", "certificateExpired"],
  ["EnsembleCrlExpires", "crlExpired"],
]);

/** Whether a member stays out until a person has chosen between two histories. */
export function needsChoice(problem: Problem | null): boolean {
  return problem !== null && wordings[problem][1] === chooseHistory;
}

export function problemOfFault(alert: string): Problem {
  return FAULTS.get(alert) ?? "fault";
}

/** True if connections between this member and others fail. */
export function isLinkFault(problem: Problem | null): boolean {
  return ["wrongAddress", "portClosed", "cannotDial", "peerTlsFails", "peerLoginFails"].includes(
    problem ?? "",
  );
}

/** True if connections that fail are enough to explain a problem. */
export function followsFromLinks(problem: Problem): boolean {
  return rankOf(problem) >= rankOf("joinFails") && rankOf(problem) <= rankOf("lookingForLeader");
}

/** Whether the server runs, but turns this caller away. That tells nothing about its health. */
export function isRefusal(problem: Problem | null): boolean {
  return problem === "closed" || problem === "tlsFailed";
}

export function describeProblem(problem: Problem): string {
  return wordings[problem][0];
}

export function stepFor(problem: Problem, who: string): string {
  return wordings[problem][1](who);
}

/** Returns the place of a problem; the most urgent has 0. */
export function rankOf(problem: Problem): number {
  return problems.indexOf(problem);
}

/** Returns the problem for the code of a cause in `/readyz`, such as `disk-full`. */
export function problemOfCause(code: string): Problem {
  const name = code.replace(/-(.)/gu, (_, letter: string) => letter.toUpperCase());
  return problems.find((problem) => problem === name) ?? "notServing";
}

/** Whether some member runs, but turns this caller away. */
export function isTurnedAway(members: readonly { readonly problem: Problem | null }[]): boolean {
  return members.some(({ problem }) => isRefusal(problem));
}

/** Whether a problem is that of a member that serves, and has the step of an alert. */
export function isFault(problem: Problem | null): boolean {
  return problem === "fault" || [...FAULTS.values()].some((fault) => fault === problem);
}
