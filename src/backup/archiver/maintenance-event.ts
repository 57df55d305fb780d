/** What the maintenance of an archive reports. */
import type { Manifest } from "../archive/manifest-format.ts";

/** A task of an archiver that can fail. */
export type ArchiverTask = "archive" | "drill" | "base" | "prune" | "status";

export type MaintenanceEvent =
  | { readonly kind: "drilled"; readonly ensemble: string; readonly manifest: Manifest }
  | { readonly kind: "pruned"; readonly ensemble: string; readonly removedCount: number }
  | { readonly kind: "notice"; readonly message: string }
  | { readonly kind: "failed"; readonly task: ArchiverTask; readonly reason: string };
