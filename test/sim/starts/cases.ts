/** What a server may find at a start. `disks.ts` builds each of these. */

const FILES = [
  "current",
  "outdated",
  "disjoint",
  "disjoint with other voters",
  "disjoint with a wildcard",
  "disjoint with an older version",
  "disjoint with the stored version",
  "disjoint with a newer version",
  "alone",
  "alone without consent",
] as const;
/** The member lines in `volume.json`. */
const RECORDS = [
  "deleted",
  "of 0.3.0",
  "of 0.4.0",
  "of the members",
  "of this file",
  "adopted",
  "unproven",
] as const;
/** `activeConfig`, and the reconfigurations in the log. */
const STORED = ["none", "first", "reconfigured", "behind the log"] as const;
const DATA = [
  "complete",
  "empty",
  "short",
  "without logs",
  "corrupt",
  "ran alone",
  "discarded",
] as const;

export interface StartCase {
  readonly file: (typeof FILES)[number];
  readonly record: (typeof RECORDS)[number];
  readonly stored: (typeof STORED)[number];
  readonly data: (typeof DATA)[number];
  readonly reconfigEnabled: boolean;
  readonly bootstrap: "automatic" | "explicit";
  /** Whether the file `initialize` is there. */
  readonly isInitial: boolean;
  /** Whether to fail each change of the disk too, which takes a start for each. @default false */
  readonly failsCalls?: boolean;
}

const usual = { data: "complete", bootstrap: "explicit", isInitial: false } as const;

export const memberCases: readonly StartCase[] = FILES.flatMap((file) =>
  RECORDS.flatMap((record) =>
    STORED.flatMap((stored) =>
      [true, false].map((reconfigEnabled) => ({ ...usual, file, record, stored, reconfigEnabled })),
    ),
  ),
);

export const dataCases: readonly StartCase[] = DATA.flatMap((data) =>
  (["current", "disjoint", "alone", "alone without consent"] as const).flatMap((file) =>
    (["deleted", "of the members"] as const).flatMap((record) =>
      (["automatic", "explicit"] as const).flatMap((bootstrap) =>
        [true, false].map((isInitial) => {
          const stored = file.startsWith("alone") ? "none" : "reconfigured";
          return { data, file, record, stored, bootstrap, isInitial, reconfigEnabled: true };
        }),
      ),
    ),
  ),
);

export const staleFile: StartCase = {
  ...usual,
  file: "disjoint",
  record: "of the members",
  stored: "reconfigured",
  reconfigEnabled: true,
};
