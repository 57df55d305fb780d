/** How much of the memory for data is used. */
export interface DataRoom {
  /** `full` while a write like the last refused one would fail again. */
  readonly state: "ample" | "low" | "full";
  readonly usedBytes: number;
  readonly maxBytes: number;
  /** The voter with the least memory, and its limit. */
  readonly serverId: number;
  readonly memoryBytes: number;
  /** Set if the JavaScript heap is the limit: its size on `serverId`, which has the smallest. */
  readonly heapBytes?: number;
  /** Empty while the room is ample, and until the first search has ended. */
  readonly largest: readonly { path: string; bytes: number; nodes: number }[];
  /** The part of `usedBytes` that sessions and watches take. Only `srvr more` reports it. */
  readonly clientBytes?: number;
  /** The same for the unused shares of tenants, which count only while writes are refused. */
  readonly reservedBytes?: number;
}
