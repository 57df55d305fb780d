/** Options and targets for gathering facts. */
import type { FindOptions, Member } from "../../../admin/index.ts";
import type { Clock } from "../../../base/index.ts";
import { UnavailableFact, type FileFacts, type Placement } from "../facts.ts";

export interface GatherOptions {
  /** The request timeout, and the TLS and authentication options. */
  readonly access: FindOptions & { readonly timeoutMs: number };
  /** The chosen checks. Costly facts are gathered only for them. */
  readonly checks: readonly string[];
  /** The most nodes that the walk of the tree visits. */
  readonly nodesMax: number;
  readonly clock: Clock;
  /** Shows how far a long task has come. */
  readonly progress: { of(task: string): (done: number, total?: number) => void };
}

export interface TargetServer extends Member {
  /** Given on Kubernetes. The addresses are then forwarded ports, and no other port is tried. */
  readonly placement?: Placement | undefined;
  /** The server's file and machine, if it runs here. They replace what it does not report. */
  readonly local?: FileFacts | undefined;
}

/** Stands for a fact that no chosen check needs. */
export const NOT_CHOSEN = new UnavailableFact("its check was skipped", "choose the check");
