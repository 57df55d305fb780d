/** The answer to `member_state`. The operator acts on it, so every field is bounded. */
import * as v from "valibot";
import { FENCED_MAX, isEnsembleId } from "../wire/index.ts";
import { flag, number, text, whole } from "./fields.ts";
import { tenantReport } from "./tenant-report.ts";

const VOTERS_MAX = 255;
const ALERTS_MAX = 100;

const word = v.pipe(text, v.maxLength(100));
const hex = v.pipe(
  text,
  v.regex(/^0x[0-9a-f]{1,16}$/u),
  v.transform((digits) => BigInt(digits)),
);
const fingerprints = v.nullish(v.object({ certificate: word, trusted: v.array(text) }), null);

/** Optional fields are those that servers of 0.1.0 may lack. */
const always = {
  server_id: whole,
  session_keys: v.optional(v.object({ accepted: v.array(word), used: v.array(word) })),
  quorum_sasl_step: v.optional(whole),
  settings: v.nullish(v.object({ digest: word, awaiting_restart: v.array(v.unknown()) })),
};

const stagedRestore = v.object({ ensemble_id: word, is_whole: flag, problem: v.nullish(text) });

/** Restored data that waits beside a member's own. */
export type StagedRestore = v.InferInput<typeof stagedRestore>;

export const memberState = v.union([
  v.object({ ...always, role: v.literal("recovering") }),
  v.object({
    ...always,
    role: word,
    zxid: hex,
    epoch: whole,
    config_version: hex,
    voters: v.optional(v.pipe(v.array(whole), v.maxLength(VOTERS_MAX))),
    ensemble_id: v.nullable(word),
    disk_problem: v.nullable(v.picklist(["foreign", "incomplete", "quarantined"])),
    volume_state: v.optional(word),
    external_port: v.optional(whole),
    disk_keys: v.optional(v.array(v.pipe(text, v.regex(/^[0-9a-f]{16}$/u)))),
    fenced: v.optional(
      v.pipe(v.array(v.pipe(text, v.check(isEnsembleId))), v.maxLength(FENCED_MAX)),
    ),
    staged_restore: v.nullish(stagedRestore),
    tls: v.nullish(
      v.object({
        ssl_quorum: flag,
        port_unification: flag,
        plain_links: whole,
        quorum: fingerprints,
        client: fingerprints,
      }),
    ),
    data_room: v.nullish(
      v.object({
        state: v.picklist(["ample", "low", "full"]),
        server_id: whole,
        used_bytes: v.optional(whole),
        max_bytes: v.optional(v.number()),
        memory_bytes: whole,
        largest: v.array(v.object({ path: text })),
      }),
    ),
    tenants: v.optional(v.array(tenantReport)),
    load: v.optional(
      v.object({ clients: whole, uptime_ms: whole, shed_ago_ms: v.nullable(whole) }),
    ),
    alerts: v.nullish(
      v.pipe(v.array(v.object({ alert: word, is_fault: flag })), v.maxLength(ALERTS_MAX)),
    ),
    // The id of a learner without one, such as an archiver, may be any 64-bit number.
    learners: v.array(v.object({ server_id: number, is_synced: flag, lag: number })),
  }),
]);
