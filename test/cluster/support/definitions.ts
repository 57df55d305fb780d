/** Custom resource definitions on the test cluster. */
import { eventually } from "./eventually.ts";
import { get, kubectl } from "./kubectl.ts";

interface Definition {
  readonly status?: { readonly conditions?: readonly { type: string; status: string }[] | null };
}

/**
 * Waits until the API server serves the definitions in `source`. `kubectl wait` cannot do that: it
 * fails at once on a definition that is so new that its conditions are still null.
 */
export async function whenEstablished(source = "crds"): Promise<void> {
  const isEstablished = ({ status }: Definition): boolean =>
    status?.conditions?.some((one) => one.type === "Established" && one.status === "True") === true;
  const areAll = async (): Promise<boolean> =>
    (await get<{ items: Definition[] }>(`-f ${source}`)).items.every(isEstablished);
  await eventually(`the definitions in ${source} are established`, areAll);
}

/** Installs definitions in place of those that an earlier test has left. */
export async function installDefinitions(source = "crds"): Promise<void> {
  await kubectl(`apply --server-side --force-conflicts -f ${source}`);
  await whenEstablished(source);
}
