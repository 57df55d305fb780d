/**
 * Chooses the ports of local members. Users connect to client ports, so members keep theirs until
 * the user asks for others, even if another program uses them. Admin ports that the user asks for
 * must be free at the start too. Members keep all other ports while they can, and otherwise get the
 * next free ones. Ports for outgoing connections are chosen only if the user asks for them.
 */
import { PORT_MAX } from "../../base/index.ts";
import { LOCAL_HOST } from "./hosts.ts";
import { anyPort, ephemeralPorts, type PortRange } from "./ephemeral-ports.ts";
import { PortError, type PortClaims, type PortProblem } from "./port-claims.ts";

export interface MemberPorts {
  readonly id: number;
  readonly clientPort: number;
  readonly quorumPort: number;
  readonly electionPort: number;
  /** The port for commands and probes over HTTP. */
  readonly adminPort: number;
  /** The port for Prometheus. */
  readonly metricsPort: number;
}

/** The ports of an earlier run, whose version may have used fewer kinds of ports. */
export type RecordedPorts = Pick<MemberPorts, "id" | "clientPort" | "quorumPort" | "electionPort"> &
  Partial<MemberPorts>;

/** The first ports to try. In each field, 0 means any ports, and null the usual ones. */
export interface PortBases {
  /** The client port of the first member; the others follow. */
  readonly client: number | null;
  /** First port between members. */
  readonly peer: number | null;
  /** The admin port of the first member; the others follow. */
  readonly admin: number | null;
  /** First port for Prometheus. */
  readonly metrics: number | null;
}

export interface PortChoice {
  /** The members that need ports, by ascending id. */
  readonly ids: readonly number[];
  /** The known ports of these and other members; empty for a new ensemble. */
  readonly recorded: readonly RecordedPorts[];
  readonly bases: PortBases;
  /** Called when a new ensemble cannot have the usual client ports. */
  readonly onNote?: (text: string) => void;
}

const BASES = { client: 2181, peer: 28880, admin: 8080, metrics: 7000 } as const;
/** How many ports from the base on are tried. */
const PORT_SEARCH = 1000;

/** The kinds of ports that users connect to, and so may insist on. */
type WantedKind = "client" | "admin";

/** Thrown when such ports are not available. */
export class PortsUnavailableError extends PortError {
  /** Whether all of them become free by themselves. */
  readonly isTransient: boolean;
  readonly ports: readonly number[];

  constructor(host: string, conflicts: readonly PortProblem[], kind: WantedKind) {
    const problems = conflicts.map(({ port, reason, isTransient }) => {
      const first = isTransient ? "wait for it to close" : "stop that program";
      return (
        `Port ${port} on ${host} is ${reason}: ${first}, ` +
        `or choose other ports with --${kind}-port-base`
      );
    });
    super("PORT_TAKEN", problems.join("\n"));
    this.isTransient = conflicts.every((conflict) => conflict.isTransient);
    this.ports = conflicts.map(({ port }) => port);
  }
}

/**
 * Chooses the ports of members, and claims them.
 *
 * @throws PortsUnavailableError when the wanted ports are not available; PortError
 *     when there are no free ports. Nothing is claimed then.
 */
export async function choosePorts(choice: PortChoice, claims: PortClaims): Promise<MemberPorts[]> {
  const chooser = new PortChooser(choice, claims);
  try {
    const adminPorts = await chooser.askedAdminPorts();
    const clientPorts = await chooser.clientPorts();
    const chosen: MemberPorts[] = [];
    for (const [index, id] of choice.ids.entries()) {
      const others = await chooser.otherPorts(id, adminPorts[index]);
      chosen.push({ id, clientPort: clientPorts[index]!, ...others });
    }
    return chosen;
  } catch (error) {
    claims.release(chooser.claimed);
    throw error;
  }
}

/**
 * Reassigns the admin and metrics ports of a stopped member, which may have failed to bind them.
 * Users need not know these ports.
 */
export async function renewPorts(
  ports: MemberPorts,
  choice: PortChoice,
  claims: PortClaims,
): Promise<MemberPorts> {
  const { adminPort, metricsPort } = ports;
  claims.release([adminPort, metricsPort]);
  return { ...ports, ...(await new PortChooser(choice, claims).statusPorts(ports)) };
}

class PortChooser {
  readonly claimed: number[] = [];
  readonly #choice: PortChoice;
  readonly #claims: PortClaims;
  readonly #outgoing: PortRange = ephemeralPorts();
  readonly #recorded: ReadonlyMap<number, RecordedPorts>;
  /** The ports of all members, whether they run now or not. */
  readonly #reserved: ReadonlySet<number>;

  constructor(choice: PortChoice, claims: PortClaims) {
    this.#choice = choice;
    this.#claims = claims;
    this.#recorded = new Map(choice.recorded.map((ports) => [ports.id, ports]));
    this.#reserved = new Set(
      choice.recorded.flatMap(({ id: _, ...ports }) => Object.values(ports)),
    );
  }

  /** Returns none unless the user has asked for some. Members that join later get any free one. */
  async askedAdminPorts(): Promise<number[]> {
    const { ids, bases } = this.#choice;
    if (bases.admin === null || bases.admin === 0 || ids[0] !== 1) return [];
    return this.#takeRun(bases.admin, "admin");
  }

  async clientPorts(): Promise<number[]> {
    const { ids, recorded, bases } = this.#choice;
    const { client: base } = bases;
    const first = recorded[0]?.clientPort;
    const isAsked = base !== null && base !== 0;
    if (isAsked && base !== first) return this.#takeRun(base, "client");
    if (first === undefined) {
      return base === null
        ? this.#usualClientPorts(ids.length)
        : this.#findRun(anyPort(this.#outgoing), ids.length);
    }
    await this.#takeAll(
      ids.flatMap((id) => this.#recorded.get(id)?.clientPort ?? []),
      "client",
    );
    const highest = Math.max(...recorded.map(({ clientPort }) => clientPort));
    const ports: number[] = [];
    for (const id of ids) {
      ports.push(this.#recorded.get(id)?.clientPort ?? (await this.#findFree(highest + 1)));
    }
    return ports;
  }

  /**
   * Chooses ports for a user who has asked for none. Reports when the usual port is taken, because
   * the user may expect it.
   */
  async #usualClientPorts(count: number): Promise<number[]> {
    const base = BASES.client;
    const conflict = await this.#claims.claim(base);
    if (conflict === null) this.#claims.release([base]);
    const ports = await this.#findRun(base, count);
    if (conflict !== null) {
      const { onNote } = this.#choice;
      onNote?.(`Port ${base} is ${conflict.reason}: clients connect at ${ports.join(", ")}`);
    }
    return ports;
  }

  /** Chooses the ports that users need not know. */
  async otherPorts(
    id: number,
    adminPort?: number,
  ): Promise<Omit<MemberPorts, "id" | "clientPort">> {
    const known: Partial<MemberPorts> = this.#recorded.get(id) ?? {};
    return {
      quorumPort: await this.#keepOrFind(known.quorumPort, "peer"),
      electionPort: await this.#keepOrFind(known.electionPort, "peer"),
      ...(await this.statusPorts(known, adminPort)),
    };
  }

  /** @param claimed - an admin port that the member has already. */
  async statusPorts(
    { adminPort, metricsPort }: Partial<MemberPorts>,
    claimed?: number,
  ): Promise<Pick<MemberPorts, "adminPort" | "metricsPort">> {
    return {
      adminPort: claimed ?? (await this.#keepOrFind(adminPort, "admin")),
      metricsPort: await this.#keepOrFind(metricsPort, "metrics"),
    };
  }

  async #keepOrFind(
    port: number | undefined,
    kind: Exclude<keyof PortBases, "client">,
  ): Promise<number> {
    const base = this.#choice.bases[kind];
    const host = kind === "peer" ? LOCAL_HOST : this.#claims.host;
    const isAsked = base !== null && base !== 0;
    const isFit =
      port !== undefined &&
      (isAsked ? port >= base && port < base + PORT_SEARCH : !this.#isOutgoing(port));
    if (isFit && (await this.#take(port, host)) === null) return port;
    return this.#findFree(base === 0 ? anyPort(this.#outgoing) : (base ?? BASES[kind]), host);
  }

  /** Claims a port for each member, from `base` on. */
  #takeRun(base: number, kind: WantedKind): Promise<number[]> {
    const count = this.#choice.ids.length;
    if (base + count - 1 > PORT_MAX) {
      const problem = `--${kind}-port-base: expected room for ${count} ports up to 65535`;
      throw new PortError("PORT_TAKEN", `${problem}, found ${base}`);
    }
    return this.#takeAll(
      Array.from({ length: count }, (_, index) => base + index),
      kind,
    );
  }

  /** Claims every port of the list. @throws PortsUnavailableError if one is unavailable. */
  async #takeAll(ports: readonly number[], kind: WantedKind): Promise<number[]> {
    const conflicts: PortProblem[] = [];
    for (const port of ports) {
      const conflict = await this.#take(port);
      if (conflict !== null) conflicts.push(conflict);
    }
    if (conflicts.length > 0) throw new PortsUnavailableError(this.#claims.host, conflicts, kind);
    return [...ports];
  }

  /** Claims the first `count` consecutive free ports from `base` on. */
  async #findRun(base: number, count: number): Promise<number[]> {
    for (let from = base; from < base + PORT_SEARCH; from += 1) {
      const run = Array.from({ length: count }, (_, index) => from + index);
      const taken: number[] = [];
      while (taken.length < count && (await this.#take(run[taken.length]!)) === null) {
        taken.push(run[taken.length]!);
      }
      if (taken.length === count) return run;
      this.#claims.release(taken);
      from += taken.length;
    }
    throw noneFree(base);
  }

  /** Claims the first free port from `base` on. */
  async #findFree(base: number, host?: string): Promise<number> {
    const end = Math.min(base + PORT_SEARCH, PORT_MAX + 1);
    // If the base is an outgoing port, the user has asked for it.
    const mayBeOutgoing = this.#isOutgoing(base);
    for (let port = base; port < end; port += 1) {
      if (this.#reserved.has(port) || (!mayBeOutgoing && this.#isOutgoing(port))) continue;
      if ((await this.#take(port, host)) === null) return port;
    }
    throw noneFree(base);
  }

  async #take(port: number, host?: string): Promise<PortProblem | null> {
    const conflict = await this.#claims.claim(port, host);
    if (conflict === null) this.claimed.push(port);
    return conflict;
  }

  #isOutgoing(port: number): boolean {
    return port >= this.#outgoing.from && port < this.#outgoing.to;
  }
}

function noneFree(base: number): PortError {
  const range = `${base} to ${Math.min(base + PORT_SEARCH - 1, PORT_MAX)}`;
  return new PortError("PORT_TAKEN", `No free port on this machine from ${range}`);
}
