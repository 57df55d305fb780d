/**
 * Keeps the members' Secret in step with the sources of its certificates. Members load it at
 * different times, so a CA is replaced in three steps: all trust the new one, all show its
 * certificate, all drop the old one. Each step waits until the members report the one before.
 * Clients cannot report, so they get time instead. No step needs a quorum, because an expired
 * certificate may be the reason why there is none.
 */
import { isFuture } from "../../base/index.ts";
import type { CertificateAction, EnsembleAction, EnsembleStep } from "./ensemble-action.ts";
import { nameMembers, type EnsembleView } from "./ensemble-view.ts";
import type { Fingerprints, Lifetime, ObservedStores } from "./tls-observed.ts";

/** The fraction of its lifetime after which a certificate is renewed. */
const RENEWAL_AGE = 2 / 3;
/** The fraction after which rotation no longer waits for clients or unreachable members. */
const URGENT_AGE = 5 / 6;

const PURPOSES = { quorum: "between members", client: "for clients" } as const;

type Change = Extract<CertificateAction, { readonly kind: "changeStores" }>["change"];

/** Returns a step about TLS. */
export function securing(action: EnsembleAction, reason: string): EnsembleStep {
  return { action, reason, progress: "Securing" };
}

/** Returns the next step; its action is `none` while clients get time. Null if there is none. */
export function planCertificates(view: EnsembleView): EnsembleStep | null {
  const { certificates } = view.observed;
  if (certificates === undefined || certificates.isBlocked) return null;
  const { authority, stores, problems, nowMs } = certificates;
  const create = (reason: string): EnsembleStep => securing({ kind: "createAuthority" }, reason);
  if (authority === "missing") return create("The ensemble has no CA");
  if (authority !== "unused") {
    const isAsked = authority.generation !== view.wanted.tls?.caGeneration;
    if (isAsked) return create("spec.tls.caGeneration has changed");
    if (ageOf(authority, nowMs) > RENEWAL_AGE) return create("The CA is due for renewal");
  }
  if (stores === null) {
    const reason = "The members have no usable Secret yet";
    return problems.length > 0 ? null : securing({ kind: "createStores" }, reason);
  }
  const steps = stores.flatMap((one) => planStores(view, one, nowMs) ?? []);
  return steps.find(({ action }) => action.kind === "changeStores") ?? steps[0] ?? null;
}

function planStores(
  view: EnsembleView,
  stores: ObservedStores,
  nowMs: number,
): EnsembleStep | null {
  const { use, source } = stores;
  const purpose = PURPOSES[use];
  const age = ageOf(stores, nowMs);
  const change = (what: Change, reason: string): EnsembleStep =>
    securing({ kind: "changeStores", use, change: what }, reason);
  const members = (must: string, has: (loaded: Fingerprints) => boolean): EnsembleStep | null => {
    const sids = age > 1 ? [] : findBehind(view, stores, has, age > URGENT_AGE);
    if (sids.length === 0) return null;
    return securing({ kind: "wait" }, `${nameMembers(view, sids)} must ${must} ${purpose}`);
  };
  const clients = (must: string): EnsembleStep | null => {
    const untilMs = stores.changedMs + (view.wanted.tls?.overlapMs ?? 0);
    if (use !== "client" || nowMs >= untilMs) return null;
    const until = `${new Date(untilMs).toISOString()} (spec.tls.overlapSeconds)`;
    return securing({ kind: "none" }, `Clients must ${must} before ${until}`);
  };

  if (!includesAll(stores.trusted, source.trusted)) {
    return change("trust", `There is a new CA ${purpose}`);
  }
  const isDue = age > RENEWAL_AGE || isPostdated(view, stores, nowMs);
  if (!stores.isCurrent || source.isNew || (source.isOwn && isDue)) {
    if (source.hasSameIssuer) return change("renew", `The certificate ${purpose} is out of date`);
    // A user who names another Secret has clients that expect its certificate.
    const isUrgent = source.isNew || age > URGENT_AGE;
    return (
      members("trust the new CA", ({ trusted }) => includesAll(trusted, source.trusted)) ??
      (isUrgent ? null : clients("trust the new CA")) ??
      change("switch", `The new CA ${purpose} is trusted`)
    );
  }
  const isShown = ({ certificate }: Fingerprints): boolean => certificate === stores.certificate;
  if (!includesAll(source.trusted, stores.trusted)) {
    return (
      members("load the new certificate", isShown) ??
      clients("replace their certificates from the old CA") ??
      change("distrust", `The old CA ${purpose} is no longer used`)
    );
  }
  const isLoaded = (loaded: Fingerprints): boolean =>
    isShown(loaded) && loaded.trusted.join() === stores.trusted.join();
  // Nothing depends on this step, so an unreachable member is no reason to report it.
  const isDone = findBehind(view, stores, isLoaded, true).length === 0;
  return isDone ? null : members("load the changed certificates", isLoaded);
}

/**
 * Returns the members that may lack something. A pending pod counts as unreachable: it may have
 * mounted the Secret already, or run on a node that no longer reports.
 */
function findBehind(
  { observed }: EnsembleView,
  { use }: ObservedStores,
  has: (loaded: Fingerprints) => boolean,
  ignoresUnreachable: boolean,
): number[] {
  const behind = observed.members.filter(({ pod, report }) => {
    if (pod?.hasCertificates !== true) return false;
    if (report?.tls === undefined) return !ignoresUnreachable && pod.trouble === null;
    const loaded = report.tls.loaded[use];
    return loaded !== null && !has(loaded);
  });
  return behind.map(({ sid }) => sid);
}

/** Whether a clock that was ahead issued it. If the CA seems so too, this clock may be behind. */
function isPostdated({ observed }: EnsembleView, { startsMs }: Lifetime, nowMs: number): boolean {
  const authority = observed.certificates?.authority;
  return typeof authority === "object" && authority.startsMs <= nowMs && isFuture(startsMs, nowMs);
}

/** Returns the elapsed fraction of a lifetime. */
function ageOf({ startsMs, endsMs }: Lifetime, nowMs: number): number {
  return (nowMs - startsMs) / (endsMs - startsMs);
}

function includesAll(all: readonly string[], some: readonly string[]): boolean {
  return some.every((one) => all.includes(one));
}
