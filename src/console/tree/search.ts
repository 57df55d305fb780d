/** Searches the names, or the names and values, of a subtree. Case-insensitive. */
import { scanSubtree, type ScannedNode } from "../../recipes/index.ts";
import { baseName } from "../../wire/index.ts";
import type { SearchStep } from "../api/tree.ts";
import type { Context } from "../handler.ts";
import { previewOf } from "./node-value.ts";

const MATCHES_MAX = 200;
const STEP_MS = 200;
/** Characters that an excerpt shows before the match. */
const LEAD = 20;

export async function* search(
  { path: root, text }: { readonly path: string; readonly text: string },
  { ensemble, signal }: Context,
  readsValues: boolean,
): AsyncGenerator<SearchStep, void, undefined> {
  const client = await ensemble.reader();
  const { clock } = ensemble.options;
  const wanted = text.toLowerCase();
  const matches: SearchStep["matches"][number][] = [];
  let visited = 0;
  let denied = 0;
  let sent = 0;
  let nextMs = 0;
  const visit = async ({ path, stat }: ScannedNode): Promise<void> => {
    const name = text.includes("/") || path === "/" ? path : baseName(path);
    if (name.toLowerCase().includes(wanted)) {
      matches.push({ path, excerpt: null });
    } else if (readsValues && stat.dataLength > 0) {
      const bytes = (await client.getData(path)).data ?? Buffer.alloc(0);
      const at = bytes.toString().toLowerCase().indexOf(wanted);
      if (at >= 0) matches.push({ path, excerpt: previewOf(bytes, Math.max(0, at - LEAD)) });
    }
  };
  const step = (end: SearchStep["end"]): SearchStep => {
    const fresh = matches.slice(sent, MATCHES_MAX);
    sent += fresh.length;
    nextMs = clock.monotonicMs() + STEP_MS;
    return { matches: fresh, visited, denied, end };
  };
  const onDenied = (): void => void (denied += 1);
  for await (visited of scanSubtree(client, { root, action: "search", visit, onDenied })) {
    if (matches.length > MATCHES_MAX || signal.aborted) break;
    if (clock.monotonicMs() >= nextMs) yield step(null);
  }
  yield step(matches.length > MATCHES_MAX ? "enough" : "complete");
}
