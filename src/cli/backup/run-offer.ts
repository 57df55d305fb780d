/**
 * `ensemble backup offer`: restores into a temporary directory, and serves the result to the
 * ensemble's members until stopped. The operator runs this command.
 */
import { mkdtemp, rm } from "node:fs/promises";
import path from "node:path";
import { BootstrapOffer, fixedOffer, offerRestored, portOf } from "../../backup/index.ts";
import type { OfferAccess } from "../../backup/index.ts";
import { EnsembleError, countOf } from "../../base/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { awaitCredentials, openArchiveStore } from "./open-archive-store.ts";
import { readPort, readZxid } from "../shared/option-values.ts";
import { readStore, type Job, type OfferFlags } from "./read-offer.ts";
import { readTarget } from "./read-target.ts";
import { watchStore } from "./watch-store.ts";

/** Resolves after a requested stop. */
export async function runOffer(
  archive: string,
  folder: string,
  flags: OfferFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  const stopped = Promise.withResolvers<undefined>();
  deps.onStopSignal(() => stopped.resolve(undefined));
  const port = readPort("--port", flags.port);
  const access = readOfferAccess(flags);
  const target = readTarget(flags, deps.clock);
  const stop = new AbortController();
  void stopped.promise.then(() => stop.abort());
  const store = await openArchiveStore(archive, flags, output, { signal: stop.signal });
  await watchStore(
    store,
    output,
    () => awaitCredentials(store, output, stop.signal),
    flags.stallTimeout,
  );
  const lastZxid = flags.lastZxid === undefined ? 0n : readZxid("--last-zxid", flags.lastZxid);
  const dataDir = await mkdtemp(path.join(folder, "restored-"));
  const { clock } = deps;
  const job: Job = { store, flags, target, lastZxid, dataDir, output, clock, warnings: [] };
  try {
    const first = await readStore(job);
    const isFixed = flags.newestOf === undefined && first !== "empty";
    const source = isFixed
      ? fixedOffer(first)
      : new BootstrapOffer(first, (last) => readStore(job, last), clock);
    const server = await offerRestored(source, flags.token, port, access);
    const { archive: ensemble = null, nodeCount = 0 } = first === "empty" ? {} : first.offer;
    const nodes = countOf(nodeCount, "node");
    output.result(
      { ensemble, nodeCount, port: portOf(server), warnings: job.warnings },
      (offer) => [`Offering ${nodes}${ensemble ? ` of ${ensemble}` : ""} at port ${offer.port}`],
    );
    const failure = source instanceof BootstrapOffer ? [source.failure] : [];
    await Promise.race([stopped.promise, ...failure]).finally(() => {
      server.close().closeAllConnections();
    });
  } finally {
    await rm(dataDir, { recursive: true, force: true });
  }
}

function readOfferAccess({ members, tlsCert, tlsCa, tlsOnly }: OfferFlags): OfferAccess {
  if ((tlsCert ?? tlsCa ?? tlsOnly) === undefined) return { plainFrom: members };
  if (members === undefined || tlsCert === undefined || tlsCa === undefined)
    throw new EnsembleError("usage", "Expected --members, --tls-cert and --tls-ca for TLS");
  const tls = { keyFile: tlsCert, caFile: tlsCa, domain: members };
  return { tls, plainFrom: tlsOnly === true ? null : members };
}
