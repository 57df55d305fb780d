/** `delquota`: removes a node's quota, or one of its limits. */
import type { EnsembleClient } from "../../../client/index.ts";
import { formatQuotaValues } from "../../../tree/index.ts";
import { dryRunFlag, wordAt, usageError, type ShellCommand } from "../shell-command.ts";
import { childrenOf, LIMITS_NAME, QUOTA_ROOT, readQuotaValues } from "./quota-nodes.ts";

const limitNames = new Map([
  ["-n", "count"],
  ["-b", "bytes"],
  ["-N", "countHardLimit"],
  ["-B", "byteHardLimit"],
]);

export const delquota: ShellCommand = {
  name: "delquota",
  flags: [
    { name: "-n", text: "the soft limit on znodes" },
    { name: "-b", text: "the soft limit on bytes" },
    { name: "-N", text: "the hard limit on znodes" },
    { name: "-B", text: "the hard limit on bytes" },
    dryRunFlag,
  ],
  words: ["path"],
  run: async ({ client, session, show }, args) => {
    const path = session.resolve(wordAt(args, 0));
    const [limit, second] = [...args.flags.keys()].flatMap((flag) => limitNames.get(flag) ?? []);
    if (second !== undefined) throw usageError(delquota, "use only one flag");
    const dryRun = args.flags.has("--dry-run");
    const limitsPath = `${QUOTA_ROOT}${path}/${LIMITS_NAME}`;
    const values = await readQuotaValues(client, limitsPath);
    if (values !== null && !dryRun) {
      if (limit === undefined) await removeQuota(client, QUOTA_ROOT + path);
      else await client.setData(limitsPath, formatQuotaValues(values.set(limit, -1n)));
    }
    show({ path, existed: values !== null, limit: limit ?? null, dryRun }, ({ existed }) => {
      if (!existed) return [`Quota does not exist for ${path}`];
      const what = limit === undefined ? "the quota" : `the limit '${limit}'`;
      return dryRun ? [`Would remove ${what} of ${path}`] : [];
    });
  },
};

async function removeQuota(client: EnsembleClient, folder: string): Promise<void> {
  for (const name of (await childrenOf(client, folder)) ?? []) {
    await client.delete(`${folder}/${name}`);
  }
  // Also deletes the parent nodes that are left empty.
  for (let at = folder; at !== QUOTA_ROOT; at = at.slice(0, at.lastIndexOf("/"))) {
    if (((await childrenOf(client, at)) ?? []).length > 0) break;
    await client.delete(at);
  }
}
