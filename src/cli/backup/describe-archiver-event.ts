/** Describes what an archiver does, as lines for its log. */
import type { ArchiverEvent, MaintenanceEvent } from "../../backup/index.ts";
import { countOf } from "../../base/index.ts";
import { formatHex } from "../../wire/index.ts";

const failures = {
  archive: "Not archiving",
  drill: "Restore test failed",
  base: "Base backup failed, retrying later",
  prune: "Cannot prune",
  status: "Cannot read the archive, retrying",
} as const;

/** Returns null for an event that is not worth a line. */
export function describeArchiverEvent(event: ArchiverEvent | MaintenanceEvent): string | null {
  switch (event.kind) {
    case "base":
    case "drilled": {
      const { exactFrom, timeMs, nodeCount } = event.manifest;
      const point = `${formatHex(exactFrom)} (${new Date(timeMs).toISOString()})`;
      const what = event.kind === "base" ? "Base backup" : "Successful restore test";
      return `${what} of ${event.ensemble}: ${countOf(nodeCount, "node")} at ${point}`;
    }
    case "following": {
      const from = event.from === null ? "its beginning" : formatHex(event.from);
      return `Archiving ${event.ensemble} from ${from} on`;
    }
    case "lost":
      return `Not archiving, retrying: ${event.reason}`;
    case "notice":
      return event.message;
    case "pruned": {
      const { removedCount, ensemble } = event;
      return removedCount === 0 ? null : `Removed ${removedCount} unneeded objects of ${ensemble}`;
    }
    case "failed":
      return `${failures[event.task]}: ${event.reason}`;
    case "warning": // Goes to standard error.
    case "storingBase":
    case "archived":
      return null;
  }
}
