/**
 * The network between servers and to their clients, in a form that can be broken. Packets in one
 * direction between two ends are lost: all of them, some of them, or those above a certain rate.
 * Callers always pass everything that is broken, so that nothing is forgotten when several faults
 * overlap.
 */

/** A server by its id, or all clients together. */
export type End = number | "clients";

/** What is wrong with the packets from one end to the other. */
export interface Impairment {
  readonly from: End;
  readonly to: End;
  readonly kind: "cut" | "lossy" | "narrow";
}

/** A network that can be broken. It carries what `impair` does not mention as well as it can. */
export interface Network {
  /** Description for the report of a run. */
  readonly description: string;
  /**
   * The kinds of impairment between servers; those to clients are possible only with `hasClients`.
   */
  readonly kinds: readonly Impairment["kind"][];
  readonly hasClients: boolean;
  /** Whether all servers know each other under the same addresses. */
  readonly isUniform: boolean;
  /** The ports of every server. They can be the same, because each server has its own address. */
  readonly ports: Readonly<Record<"client" | "quorum" | "election" | "admin", number>>;
  /** Returns the host on which a server listens. */
  hostOf(id: number): string;
  /** Returns the host under which `viewer` knows a server; the same as `hostOf` if `isUniform`. */
  peerHost(viewer: number, id: number): string;
  /** Returns the command line that runs a program at a server's place in the network. */
  commandOf(id: number, commandLine: readonly string[]): readonly string[];
  /** Replaces all impairments with these. */
  impair(impairments: readonly Impairment[]): Promise<void>;
  close(): void;
}

/** Returns impairments in both directions between each of `some` and each of `others`. */
export function between(
  some: readonly End[],
  others: readonly End[],
  kind: Impairment["kind"] = "cut",
): Impairment[] {
  return some.flatMap((one) =>
    others.flatMap((other) => [
      { from: one, to: other, kind },
      { from: other, to: one, kind },
    ]),
  );
}
