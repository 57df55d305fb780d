/** Runs `ensemble mirror start`. */
import {
  Mirror,
  MirrorError,
  MirrorStatus,
  PathFilter,
  createMirrorRegistry,
} from "../../subtree/mirror/index.ts";
import type { MirrorEvent, MirrorOptions } from "../../subtree/mirror/index.ts";
import { TextServer, serveStatus } from "../../system/http/index.ts";
import type { Acl } from "../../wire/index.ts";
import { readCount, readMs, readPort } from "../shared/option-values.ts";
import { Output } from "../shared/output/output.ts";
import { parseAcl } from "../shell/acl-text.ts";
import { describeEvent } from "./describe-mirror.ts";
import type { MirrorDeps, StartFlags } from "./mirror-flags.ts";
import { readEndpoint } from "./read-endpoint.ts";

const PROGRESS_MS = 10_000;
const WARNINGS = ["protected", "exposed", "noRestoreCheck", "noReverseCheck"];
const CONFLICT_ADVICE =
  "To resolve conflicts, use --on-conflict overwrite. Unlike deleting a znode, it preserves " +
  "ensemble.acl.inherit protection. It also deletes znodes that the source lacks";

export async function runStart(
  source: string,
  target: string,
  flags: StartFlags,
  deps: MirrorDeps,
): Promise<void> {
  const options = readOptions(source, target, flags, deps);
  const output = new Output(flags, deps);
  let hasAdvised = options.onConflict === "overwrite";
  const report = (event: MirrorEvent): void => {
    const time = new Date(deps.clock.wallMs()).toISOString();
    const line = `${time} ${describeEvent(event)}`;
    if (WARNINGS.includes(event.event) && flags.json !== true) output.remark(line);
    else output.result({ time, ...event }, () => [line]);
    if (hasAdvised || event.event !== "problem" || event.kind !== "conflict") return;
    hasAdvised = true;
    output.remark(CONFLICT_ADVICE);
  };
  const status = new MirrorStatus(`${deps.host}/${process.pid}`, deps.clock, report);
  const stop = new AbortController();
  deps.onStopSignal(() => stop.abort());
  let server: TextServer | undefined;
  if (flags.healthPort !== undefined) {
    const port = readPort("--health-port", flags.healthPort);
    const host = flags.healthAddress;
    server = await serveStatus(status, createMirrorRegistry(status), { port, host });
    report({ event: "listening", port: server.port });
  }
  const timer = setInterval(() => report({ event: "progress", ...status.report() }), PROGRESS_MS);
  try {
    await new Mirror(options, status).run(stop.signal);
  } finally {
    clearInterval(timer);
    await server?.close();
  }
  const summary = status.report();
  report({ event: "end", ...summary });
  if (!options.isOnce) return;
  const what = `The copy at '${options.target.root}' is not complete`;
  const stopped = "the run was stopped. Run the same command again to resume";
  if (stop.signal.aborted) throw new MirrorError("unfinished", `${what}: ${stopped}`);
  if (summary.problemCount > 0) throw new MirrorError("conflict", `${what}: see the nodes above`);
}

function readOptions(
  source: string,
  target: string,
  flags: StartFlags,
  { env }: MirrorDeps,
): MirrorOptions {
  return {
    source: readEndpoint("source", source, flags, env),
    target: readEndpoint("target", target, flags, env),
    filter: new PathFilter(flags.include ?? [], flags.exclude ?? []),
    onConflict: flags.onConflict,
    acl: flags.acl === undefined ? null : readAcl(flags.acl),
    allowsOpen: flags.allowOpen === true,
    keepsCounters: flags.counters,
    raiseMax: readCount("--raise-max", flags.raiseMax),
    rescanMs: readMs("--rescan", flags.rescan),
    isOnce: flags.once === true,
    allowsInconsistent: flags.allowInconsistent === true,
    acceptsSource: flags.acceptSource === true,
  };
}

function readAcl(text: string): Acl[] {
  const acl = parseAcl(text, ({ message }) => {
    throw new MirrorError("usage", `Invalid --acl. ${message}`);
  });
  // Servers replace this scheme, so a copy would never have the ACL that was asked for.
  if (acl.every(({ id }) => id.scheme !== "auth")) return acl;
  throw new MirrorError("usage", "--acl has the scheme 'auth': expected explicit identities");
}
