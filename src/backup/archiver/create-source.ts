/**
 * Connects to an ensemble's transaction stream. Uses the quorum port, where ACLs do not apply, if
 * that admits it. Otherwise it asks for a feed on the client port.
 */
import { formatAddress } from "../../base/index.ts";
import {
  FeedSession,
  askKind,
  connect,
  fixedSession,
  parseConnectString,
} from "../../client/index.ts";
import type { ClientOptions, ServerKind } from "../../client/index.ts";
import { WireError, type Evidence } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import type { EnsembleSource, OpenTail } from "./ensemble-source.ts";
import { findMembers, type Members } from "./find-members.ts";
import { followQuorumPort, quorumProblem } from "./quorum-port.ts";
import type { Failures, QuorumOptions } from "./quorum-port.ts";
import { PeerClosedError, ResponseTimeoutError, TailLink } from "./tail-link.ts";

type Access = Pick<ClientOptions, "auth" | "sasl" | "tls" | "tokenFile">;

export interface SourceOptions extends QuorumOptions {
  /** Connection string of any members. */
  readonly servers: string;
  /** Called for each connection, because the files with credentials may change. */
  readonly access?: () => Access;
}

/** Connect timeout. Archivers retry, and can stop only between attempts. */
const CONNECT_MS_MAX = 8000;
/** Response timeouts. The short one applies while the feed remains as a fallback. */
const REPLY_MS_MAX = 20_000;
const QUICK_REPLY_MS_MAX = 2000;

const STANDALONE =
  "it is standalone, and has no port for archivers. Add a server.1 line and " +
  "standaloneEnabled=false to make it a one-member ensemble, or run this version of Ensemble " +
  "on its data. 'ensemble restore' and 'ensemble export --archive' also read a copy of its " +
  "dataDir. If it leads a restored ensemble, only its member list is missing: " +
  "add a follower to the connection string";

class NoMembersError extends Error {}

export function createSource(options: SourceOptions): EnsembleSource {
  return new Source(options);
}

class Source implements EnsembleSource {
  encryptsAtRest = false;
  readonly #options: SourceOptions;
  /** Whether the quorum port did not answer the last time. Then the feed comes first. */
  #isQuorumSilent = false;

  constructor(options: SourceOptions) {
    this.#options = options;
  }

  async open(): Promise<OpenTail> {
    const { servers } = this.#options;
    const failures: Failures = new Map();
    const { tail, server, kind } = await this.#openAt(servers, failures);
    if (tail !== undefined) return tail;
    // During a migration or an upgrade, only some of the servers have feeds. After a restore, the
    // first ZooKeeper leader names no members.
    let asked = server;
    for (const other of kind === "feeds" ? [] : parseConnectString(servers).servers) {
      const name = formatAddress(other);
      if (name === server) continue;
      const itsKind = await askKind(other, this.#access().tls);
      const lacksMembers = failures.get(asked) instanceof NoMembersError;
      if (itsKind !== "feeds" && !(lacksMembers && itsKind === "zookeeper")) continue;
      const next = await this.#openAt((asked = name), failures);
      if (next.tail !== undefined) return next.tail;
      if (itsKind === "feeds") break;
    }
    const reasons = [...failures].map(([place, { message }]) => `  ${place}: ${message}`);
    throw new BackupError(
      "refused",
      ["No server accepted the archiver's connection", ...reasons].join("\n"),
    );
  }

  async touch(): Promise<void> {
    const settings = { ...fixedSession, ...this.#access(), firstConnectTimeoutMs: CONNECT_MS_MAX };
    await (await connect(this.#options.servers, settings)).close();
  }

  #access(): Access {
    return this.#options.access?.() ?? {};
  }

  /** Tries the quorum ports and the feed that one of `servers` advertises. */
  async #openAt(
    servers: string,
    failures: Failures,
  ): Promise<{ tail: OpenTail | undefined; server: string; kind: ServerKind }> {
    const access = this.#access();
    const options = { ...access, firstConnectTimeoutMs: CONNECT_MS_MAX };
    const session = await FeedSession.open(servers, options);
    try {
      const { kind, ...named } = await session.identify(access.tls);
      const tail = await (kind === "feeds"
        ? this.#openEither(session, named, failures)
        : this.#openWithoutFeed(session, kind, named, failures));
      return { tail, server: formatAddress(session.server), kind };
    } finally {
      await session.close();
    }
  }

  async #openEither(
    session: FeedSession,
    named: Evidence,
    failures: Failures,
  ): Promise<OpenTail | undefined> {
    const offer = await session.askForFeed();
    this.encryptsAtRest = offer.encryptsAtRest;
    const found = findMembers(offer.configText);
    const members = { ...found, names: [...found.names, ...offer.place] };
    const hasPorts = members.ports.length > 0;
    const problem = hasPorts ? quorumProblem(offer, members, this.#options) : undefined;
    if (problem !== undefined) failures.set("the quorum port", new Error(problem));
    if (!hasPorts || problem !== undefined) return openFeed(session, members, failures);
    const tryQuorum = async (timeoutMs: number): Promise<OpenTail | undefined> => {
      const range = offer.isLedByZooKeeper ? "narrow" : "wide";
      const needsProof = !offer.isLedByZooKeeper && (named.historyId ?? named.ensembleId) !== null;
      const round = { members, leader: offer.leader, named, needsProof, range, timeoutMs } as const;
      const tail = await followQuorumPort(round, this.#options, failures);
      this.#isQuorumSilent = tail === undefined && includes(failures, ResponseTimeoutError);
      return tail;
    };
    const first = this.#isQuorumSilent ? undefined : await tryQuorum(QUICK_REPLY_MS_MAX);
    const tail = first ?? (await openFeed(session, members, failures));
    return tail === undefined && this.#isQuorumSilent ? tryQuorum(REPLY_MS_MAX) : tail;
  }

  async #openWithoutFeed(
    session: FeedSession,
    kind: ServerKind,
    named: Evidence,
    failures: Failures,
  ): Promise<OpenTail | undefined> {
    const members = findMembers(await session.configText());
    await session.close();
    if (members.ports.length === 0) {
      failures.set(formatAddress(session.server), new NoMembersError(STANDALONE));
      return undefined;
    }
    const options = this.#options;
    const round = { members, named, needsProof: kind === "unknown", timeoutMs: REPLY_MS_MAX };
    const range = kind === "zookeeper" ? "narrow" : "wide";
    let tail = await followQuorumPort({ ...round, range }, options, failures);
    if (range === "narrow" && options.sid === undefined && includes(failures, PeerClosedError)) {
      // In a mixed ensemble, the leader may be an Ensemble server that has a learner with the id.
      tail ??= await followQuorumPort({ ...round, range: "wide" }, options, failures);
    }
    // A leader that gives its reason does so in a packet.
    if (tail === undefined && !includes(failures, WireError)) {
      failures.set("the leader needs", new Error(needsOf(kind, options)));
    }
    return tail;
  }
}

async function openFeed(
  session: FeedSession,
  members: Members,
  failures: Failures,
): Promise<OpenTail | undefined> {
  const socket = await session.intoFeed();
  // A feed is no learner, so its id has no meaning.
  const link = new TailLink(0n, (connected) => {
    queueMicrotask(connected);
    return socket;
  });
  try {
    return await link.open(members.names, REPLY_MS_MAX);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    failures.set(formatAddress(session.server), error);
    return undefined;
  }
}

function includes(failures: Failures, kind: new (...parts: never[]) => Error): boolean {
  return [...failures.values()].some((error) => error instanceof kind);
}

/** Lists the likely causes when a leader rejects the archiver without a reason. */
function needsOf(kind: ServerKind, { sid, dialler }: QuorumOptions): string {
  const isOurs = kind !== "zookeeper";
  const which = dialler?.hasTls === true ? "that it trusts" : "from --quorum-tls";
  const guest = isOurs ? ", with a name in ensemble.ssl.quorum.guests" : "";
  return [
    "a quorum port that this machine can reach",
    ...(isOurs ? ["reconfigEnabled=true with quorum TLS or SASL, or ensemble.joiners=true"] : []),
    ...(sid === undefined ? [] : [`no other server or archiver with the id ${sid} (--id)`]),
    `with sslQuorum, a certificate ${which}${guest}`,
    ...(dialler?.logsIn === true ? [] : ["with quorum SASL, a login from --quorum-config"]),
  ].join("; ");
}
