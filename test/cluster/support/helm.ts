/** Installs the operator's chart, of this checkout or of an earlier release. */
import { join } from "node:path";
import { installOnce } from "../../support/installs/cache.ts";
import { OPERATOR_NAMESPACE } from "./ensemble-on-cluster.ts";
import { buildImage } from "./images.ts";
import { must } from "./kubectl.ts";

/** Builds the image of a release, and returns the folder with its sources. */
export async function prepareRelease(version: string, commit: string): Promise<string> {
  const sources = await installOnce(`sources-${commit}`, async (folder) => {
    await must("sh", ["-c", `git archive ${commit} | tar -x -C "$0"`, folder]);
  });
  await buildImage(sources, `ensemble:${version}`);
  return sources;
}

/** Without a tag in `options`, the image follows the chart. */
export async function helmUpgrade(checkout: string, ...options: string[]): Promise<void> {
  const chart = join(checkout, "charts/ensemble-operator");
  const flags = `-n ${OPERATOR_NAMESPACE} --create-namespace --wait --reset-then-reuse-values`;
  await must("helm", [
    "upgrade",
    "--install",
    "ensemble-operator",
    chart,
    ...flags.split(" "),
    ...options,
  ]);
}
