/** Finds swapping, data or heaps that may exceed memory, and process pauses. */
import { formatBytes, formatDuration } from "../../../base/index.ts";
import { LIMITS } from "../../../health/index.ts";
import { describeCapacity, stepForCapacity } from "../../status/data-capacity.ts";
import {
  asAlert,
  error,
  gap,
  given,
  optional,
  warning,
  type Check,
  type Outcome,
} from "../check.ts";
import { UnavailableFact, type FileFacts, type ServerFacts, type Subject } from "../facts.ts";

/** Less swap than this holds only pages that nobody needs. */
const SWAP_BYTES_MAX = 16e6;
const NO_SWAP_METRIC = new UnavailableFact(
  "only Linux reports its swap",
  "check by hand that it is off",
);

export const memory: Check = {
  name: "memory",
  passMessage: "nothing is swapped out, the heap fits in memory, and no server has paused",
  run: ({ file, servers }) => [
    ...(file ? evaluateFile(file) : []),
    ...servers.flatMap(evaluateServer),
  ],
};

function evaluateFile(file: FileFacts): Outcome[] {
  return given(file, file.host, ({ memory: { machineSwapBytes, limitBytes } }) => [
    ...evaluateSwap(file, "The machine", machineSwapBytes),
    ...evaluateHeap(file, file.javaHeapBytes ?? 0, limitBytes),
  ]);
}

function evaluateServer(server: ServerFacts): Outcome[] {
  const { host, placement, residentBytes, state } = server;
  const limitBytes = placement?.memoryLimitBytes ?? optional(host)?.memory.limitBytes ?? Infinity;
  // The host of a ZooKeeper server is described by this process, whose own swap is irrelevant.
  const isOwnReport = state.kind === "answers" && state.isEnsemble;
  const outcomes = [
    ...evaluateCapacity(server),
    ...given(server, host, ({ memory: { machineSwapBytes, processSwapBytes } }) =>
      isOwnReport
        ? evaluateSwap(server, "The server", processSwapBytes)
        : evaluateSwap(server, "The machine", machineSwapBytes),
    ),
    ...given(server, server.heapLimitBytes, (bytes) => evaluateHeap(server, bytes, limitBytes)),
    ...given(server, server.pauseMs, (pauseMs) => {
      const problem = `The process paused for ${formatDuration(pauseMs)}`;
      const fix = "Look for swap, a CPU limit, a heap that is too small, or a paused machine";
      return pauseMs > LIMITS.pauseMs ? [warning(server, problem, fix)] : [];
    }),
  ];
  if (residentBytes === null || residentBytes <= limitBytes * LIMITS.memoryShare) return outcomes;
  const problem = `The server uses ${formatBytes(residentBytes)} of ${formatBytes(limitBytes)}`;
  const finding = warning(server, problem, "Add memory, or delete znodes");
  return [...asAlert("EnsembleMemoryRunsOut", [finding]), ...outcomes];
}

function evaluateCapacity(server: ServerFacts): Outcome[] {
  const room = server.dataRoom ?? null;
  if (room === null || room.state === "ample") return [];
  const fix = stepForCapacity(room).replace(/^./u, (first) => first.toUpperCase());
  return room.state === "full"
    ? [error(server, `Writes that add data are rejected: ${describeCapacity(room)}`, fix)]
    : [warning(server, `Writes will soon be rejected: ${describeCapacity(room)}`, fix)];
}

function evaluateSwap(subject: Subject, who: string, bytes: number | null): Outcome[] {
  if (bytes === null) return [gap(subject, NO_SWAP_METRIC)];
  if (bytes <= SWAP_BYTES_MAX) return [];
  const problem = `${who} has ${formatBytes(bytes)} in swap: requests may wait for the disk`;
  return [warning(subject, problem, "Disable swap (swapoff -a), and add memory if needed")];
}

function evaluateHeap(subject: Subject, heapBytes: number, limitBytes: number): Outcome[] {
  if (heapBytes <= limitBytes) return [];
  const sizes = `${formatBytes(heapBytes)}, but there is only ${formatBytes(limitBytes)} of memory`;
  const fix = "Add memory, or lower the limit: -Xmx for Java, --max-old-space-size for Node.js";
  return [warning(subject, `The heap may grow to ${sizes}: the server may be OOM-killed`, fix)];
}
