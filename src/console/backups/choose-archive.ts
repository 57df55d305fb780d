/** Decides which of the archives in a store belongs to the running ensemble. */
import { askServer } from "../../survey/index.ts";
import type { Target } from "../../survey/index.ts";

export interface Running {
  /** Null for servers that have none, such as ZooKeeper's. */
  readonly identity: string | null;
  /** The last transaction; null without a leader. */
  readonly zxid: bigint | null;
}

export interface Choice {
  readonly name: string;
  /** True if the archive is known to be that of another ensemble. */
  readonly isForeign: boolean;
  readonly warnings: readonly string[];
}

/** Returns null if no server can tell. */
export async function askRunning({ find, options }: Target): Promise<Running | null> {
  const { members } = await find();
  const asked = members.map(async ({ address, isForeign, tls = options.tls }) => {
    if (address === null || isForeign === true) return [];
    const answer = await askServer(address, { ...options, tls });
    return answer.ok ? [answer.value] : [];
  });
  const reports = (await Promise.all(asked)).flat();
  const head = reports.find(({ mode }) => mode === "leader" || mode === "standalone");
  const report = head ?? reports.find(({ mode, ensembleId }) => (mode ?? ensembleId) !== null);
  return report === undefined ? null : { identity: report.ensembleId, zxid: head?.zxid ?? null };
}

/** Never guesses: the only archive in a store may well be that of another ensemble. */
export function chooseArchive(
  identity: string | null,
  named: string | undefined,
  fallback: string,
): Choice {
  const name = named ?? identity ?? fallback;
  if (identity === null) {
    const doubt = `The servers have no identity. Make sure that the archive '${name}' is theirs.`;
    return { name, isForeign: false, warnings: [doubt] };
  }
  // '~2' marks a later history of the same ensemble.
  if (name.replace(/~\d+$/u, "") === identity) return { name, isForeign: false, warnings: [] };
  const whose = `--ensemble names '${name}', and the running one is '${identity}'`;
  return { name, isForeign: true, warnings: [`This is the data of another ensemble: ${whose}.`] };
}
