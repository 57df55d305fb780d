/**
 * Recorded results that were wrong. Correcting them breaks no promise. Each entry has the name of
 * a fact as a failing test prints it, and says why the recorded result was wrong.
 */
export const CORRECTIONS: Readonly<Record<string, string>> = {
  "ensemble backup create --id: default": "with one id for all, it failed beside an archiver",
  "ensemble backup archive --id: default": "with one id for all, it failed beside an archiver",
  "ensemble export --id: default": "with one id for all, it failed beside an archiver",
  "znode.container.maxPerMinute: default":
    "above 167 locks per second, their parents filled the memory",
};

/** Facts of inner code that 0.2.0 replaced. See docs/reference/upgrade-from-0-1.md. */
export const REPLACED: Readonly<Record<string, string>> = {
  "wire: type EncodedNode": "`SnapshotSink.takeEncoded` takes many nodes at once",
};

/**
 * The facts in which the first build of 0.1.0 holds against the second, because both kinds of
 * scripts can work. The second reported a mistake in these lines, and stored a part of the value.
 */
export const FIRST_HOLDS = /^'shell -s \$SERVER' with "\w+ \/escaped\b/u;

/** `status` has these items only while an alert fires, as one did during the recording of 0.3.0. */
export const INCIDENTAL = /^'status -s \$SERVER [^']*': output\[\]\.(?:alerts|next)\[\]/u;
