/** Reads and writes the Secrets of tenants. A write succeeds only if nobody has written since. */
import * as v from "valibot";
import { SECRET, type KubeClient, type KubeObject, type Manifest } from "../../kube/index.ts";
import type { Labels } from "../desired/child.ts";
import { canonicalJson } from "../objects/canonical-json.ts";
import { assertOurs } from "../objects/child-writer.ts";
import { FreshReader, annotationsOf, labelsOf, ownersOf } from "../objects/cluster-reader.ts";

/** Returns the Secret that `wanted` names. @throws KubeError; what `assertOurs()` throws. */
export async function readOwnSecret(
  client: KubeClient,
  wanted: Manifest,
): Promise<KubeObject | undefined> {
  const { namespace = "", name } = wanted.metadata;
  const live = await new FreshReader(client).get(SECRET, { namespace, name });
  if (live !== undefined) assertOurs(live, wanted);
  return live;
}

export function entryOf(secret: KubeObject | undefined, entry: string): string | undefined {
  const text = (secret?.["data"] as Labels | undefined)?.[entry];
  return text === undefined ? undefined : Buffer.from(text, "base64").toString();
}

/** Returns undefined for a text that somebody has broken. */
export function parseJson<T>(schema: v.GenericSchema<unknown, T>, text = ""): T | undefined {
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), text);
  return parsed.success ? parsed.output : undefined;
}

/** Writes a Secret unless it is up to date. The labels and annotations of others stay. */
export async function putSecret(
  client: KubeClient,
  wanted: Manifest,
  texts: Labels,
  live: KubeObject | undefined,
): Promise<KubeObject> {
  const data = Object.fromEntries(
    Object.entries(texts).map(([entry, text]) => [entry, Buffer.from(text).toString("base64")]),
  );
  if (live === undefined) return client.create(SECRET, { ...wanted, data });
  const annotations = { ...annotationsOf(live), ...annotationsOf(wanted) };
  const metadata = {
    ...live.metadata,
    labels: { ...labelsOf(live.metadata), ...labelsOf(wanted.metadata) },
    ...(Object.keys(annotations).length > 0 && { annotations }),
    ownerReferences: ownersOf(wanted),
  };
  const next = { ...live, metadata, data };
  return canonicalJson(next) === canonicalJson(live) ? live : client.replace(SECRET, next);
}
