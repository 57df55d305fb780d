/**
 * Carries out the planner's actions on the operator's two Secrets for TLS. A write succeeds only if
 * the Secret is still as it was read.
 */
import { randomBytes } from "node:crypto";
import { assertDefined } from "../../base/index.ts";
import { SECRET, type KubeClient, type KubeObject } from "../../kube/index.ts";
import { TLS_DEFAULTS } from "../api/tls-schema.ts";
import { buildChild, type Labels, type Owner } from "../desired/child.ts";
import { homeOf } from "../desired/member-names.ts";
import {
  ARCHIVER_ENTRY,
  TLS_USES,
  memberTlsName,
  ownCaName,
  ownHosts,
  storeSettings,
  tlsEntries,
  type TlsUse,
} from "../desired/tls.ts";
import { renderSettings } from "../member-settings.ts";
import { putSecret } from "../objects/put-secret.ts";
import { HOME } from "../objects/resources.ts";
import type { CertificateAction } from "../plan/ensemble-action.ts";
import { issueLeaf, issueRoot } from "./issue.ts";
import { TLS_ANNOTATIONS, type Mounted, type Source, type TlsSecrets } from "./read-secrets.ts";
import { formatCertificates, formatKey, type KeyStore } from "./stores.ts";

const CA_DAYS = 3650;
const CERTIFICATE_DAYS = 90;
const DAY_MS = 86_400_000;

export interface WriteContext {
  readonly client: KubeClient;
  readonly owner: Owner;
  readonly secrets: TlsSecrets;
  readonly nowMs: number;
}

interface SecretContent {
  readonly name: string;
  readonly annotations: Labels;
  readonly texts: Labels;
}

/** @throws KubeError, with CONFLICT or ALREADY_EXISTS if somebody else has written meanwhile. */
export function writeTlsSecret(action: CertificateAction, context: WriteContext): Promise<void> {
  const { objects, mounted } = context.secrets;
  // A Secret that is only changed may still have keys of a source.
  const home = homeOf(context.owner.ensemble.metadata);
  const named = (content: SecretContent): SecretContent =>
    action.kind === "changeStores"
      ? content
      : { ...content, annotations: { ...content.annotations, [HOME]: home } };
  if (action.kind === "createAuthority") {
    return put(named(createCa(context)), objects.authority, context);
  }
  const storesOf = (use: TlsUse): Mounted => {
    if (action.kind === "createStores") {
      return { ...obtain(use, context), trusted: sourceOf(use, context).trusted, changedMs: 0 };
    }
    const before = assertDefined(mounted, "Only existing stores are changed")[use];
    return use === action.use ? { ...before, ...changeOf(action, before, context) } : before;
  };
  return put(named(formatMounted(storesOf, context.owner)), objects.members, context);
}

function createCa({ owner: { ensemble }, nowMs }: WriteContext): SecretContent {
  const { caGeneration = TLS_DEFAULTS.caGeneration } = ensemble.spec.tls;
  // Some clients tell the CAs in a trust store apart only by their names.
  const commonName = `Ensemble CA ${randomBytes(8).toString("hex")}`;
  const { key, chain } = issueRoot({ commonName, nowMs, days: CA_DAYS });
  return {
    name: ownCaName(ensemble),
    annotations: { [TLS_ANNOTATIONS.generation]: String(caGeneration) },
    texts: { "tls.key": formatKey(key), "tls.crt": formatCertificates(chain) },
  };
}

function changeOf(
  { use, change }: Extract<CertificateAction, { readonly kind: "changeStores" }>,
  before: Mounted,
  context: WriteContext,
): Partial<Mounted> {
  const { trusted } = sourceOf(use, context);
  switch (change) {
    case "trust": {
      const old = before.trusted.filter((one) => !trusted.some(({ raw }) => raw.equals(one.raw)));
      return { trusted: [...trusted, ...old], changedMs: context.nowMs };
    }
    case "renew":
      return obtain(use, context);
    case "switch":
      return { ...obtain(use, context), changedMs: context.nowMs };
    case "distrust":
      return { trusted };
  }
}

/** Gets a key and a certificate from their source. */
function obtain(use: TlsUse, context: WriteContext): KeyStore & Pick<Mounted, "source"> {
  const { ensemble } = context.owner;
  const source = sourceOf(use, context);
  const { nowMs, secrets } = context;
  // If the last certificate seems postdated, either clock may be wrong: the next must suit both.
  const lastMs = secrets.mounted?.[use].chain[0].validFromDate.getTime() ?? nowMs;
  const days = CERTIFICATE_DAYS + Math.max(0, Math.ceil((lastMs - nowMs) / DAY_MS));
  const request = { commonName: "Ensemble member", nowMs, days };
  const { key, chain } = source.isOwn
    ? issueLeaf(request, ownHosts(ensemble, use), source)
    : source;
  return { key, chain, source: source.secretName };
}

function sourceOf(use: TlsUse, { secrets }: WriteContext): Source {
  return assertDefined(secrets.sources[use], "The planner waits for a usable source");
}

function formatMounted(storesOf: (use: TlsUse) => Mounted, { ensemble }: Owner): SecretContent {
  const annotations: Record<string, string> = {};
  const texts: Record<string, string> = {
    [ARCHIVER_ENTRY]: [...renderSettings(storeSettings("quorum")), ""].join("\n"),
  };
  for (const use of TLS_USES) {
    const { key, chain, trusted, source, changedMs } = storesOf(use);
    texts[tlsEntries(use).key] = formatKey(key) + formatCertificates(chain);
    texts[tlsEntries(use).trusted] = formatCertificates(trusted);
    annotations[TLS_ANNOTATIONS.source(use)] = source;
    if (changedMs > 0)
      annotations[TLS_ANNOTATIONS.changed(use)] = new Date(changedMs).toISOString();
  }
  return { name: memberTlsName(ensemble), annotations, texts };
}

async function put(
  content: SecretContent,
  live: KubeObject | undefined,
  { client, owner }: WriteContext,
): Promise<void> {
  const child = { apiVersion: "v1", kind: SECRET.kind, name: content.name, content: {} };
  await putSecret(client, buildChild(owner, child).metadata, content, live);
}
