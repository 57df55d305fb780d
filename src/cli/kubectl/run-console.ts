/**
 * `kubectl ensemble console`: a console on loopback. It relays to the chart's console if it can.
 * Otherwise it reaches the members itself, over forwarded ports.
 */
import { randomBytes } from "node:crypto";
import { ConsoleError, acceptToken, callViaRelay } from "../../console/index.ts";
import type { Caller, Authorizer, PageFiles, Relay, TokenCheck } from "../../console/index.ts";
import {
  findChartConsole,
  findBackups,
  createClusterContext,
  withConsoleErrors,
  TimedCache,
  findMissingPermissions,
  findOwnUser,
  accessCheckFor,
  overForwardedPorts,
} from "../../console/kubernetes/index.ts";
import type { ClusterFlags } from "../../kube/index.ts";
import { findEnsemble, requireObject, listMemberPods } from "../../operator/inspect/index.ts";
import type { ClusterEnsemble } from "../../operator/inspect/index.ts";
import { escapeLine } from "../../system/index.ts";
import type { ConsoleDeps, ServingFlags } from "../console/console-options.ts";
import { deniedByFlags, serveConsole } from "../console/serve-console.ts";
import { readAccess } from "../shared/access/read-access.ts";

interface Flags extends ServingFlags, ClusterFlags {
  readonly local?: boolean;
}

interface Choice {
  readonly gate: Authorizer | Relay;
  /** The path of the ensemble's first page. */
  readonly path: string;
  readonly readConsolePage: ConsoleDeps["readConsolePage"];
  readonly close?: () => Promise<void>;
}

const RESPONSE_TIMEOUT_MS = 15_000;

export async function runConsole(
  name: string | undefined,
  flags: Flags,
  deps: ConsoleDeps,
): Promise<void> {
  const target = await findEnsemble(name, flags, deps.env);
  requireObject(target);
  const token = randomBytes(24).toString("base64url");
  const check = acceptToken(token);
  const { gate, path, readConsolePage, close } =
    (await tryRelay(target, check, flags, deps)) ?? (await openLocal(target, check, flags, deps));
  const logger = await deps.createLogger({ file: null, level: "info" });
  const onListening = ({ origin }: URL): void => {
    deps.stdout.write(`Console: ${origin}${path}#token=${token}\n`);
  };
  try {
    await serveConsole({ gate, logger, onListening }, flags, { ...deps, readConsolePage });
  } finally {
    await close?.();
  }
}

/** Prints which console is used. Returns null if it is not the chart's. */
async function tryRelay(
  target: ClusterEnsemble,
  check: TokenCheck,
  flags: Flags,
  { env, stderr }: ConsoleDeps,
): Promise<Choice | null> {
  const useLocal = (reason: string): null => {
    stderr.write(`${reason}The console runs on this machine, over forwarded ports.\n`);
    return null;
  };
  if (flags.local === true) return useLocal("");
  const { auth, ...logins } = readAccess(flags, env);
  if (auth.length + Object.keys(logins).length > 0) {
    return useLocal("The chart's console cannot use your login or certificate for the members. ");
  }
  const path = `/ensembles/${target.cluster.namespace}/${target.name}/`;
  try {
    const { service, ...remote } = await findChartConsole(target);
    const gate = { ...check, ...remote, lacks: deniedByFlags(flags) };
    const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS);
    await callViaRelay(gate, `${path}api/session`, signal);
    // The page must be of the same version as the console that answers it.
    const page = (await callViaRelay(gate, "/api/page", signal)) as PageFiles;
    stderr.write(`Using the chart's console ${service} through the API server.\n`);
    return { gate, path, readConsolePage: async () => page };
  } catch (error) {
    if (!(error instanceof ConsoleError)) throw error;
    return useLocal(`${escapeLine(error.message)}. `);
  }
}

async function openLocal(
  target: ClusterEnsemble,
  { hint, check }: TokenCheck,
  flags: Flags,
  { env, clock, readConsolePage }: ConsoleDeps,
): Promise<Choice> {
  const { cluster, name } = target;
  const transport = overForwardedPorts(target, readAccess(flags, env));
  const may = accessCheckFor(cluster);
  // Report missing permissions in the terminal, before the page is opened.
  await transport.reach(await listMemberPods(target));
  const { username } = await findOwnUser(cluster);
  const ensemble = createClusterContext(target, transport, clock);
  const recent = new TimedCache<Caller["lacks"]>(clock);
  const admit: Authorizer["admit"] = async (token, key) => {
    await check(token);
    if (key !== null) {
      throw new ConsoleError("notFound", `This console shows only ${ensemble.options.name}`);
    }
    const place = { namespace: cluster.namespace, name };
    const lacks = await recent.get("", () => withConsoleErrors(findMissingPermissions(may, place)));
    return {
      ensemble,
      caller: { name: username, lacks: { ...lacks, ...deniedByFlags(flags) } },
      findBackups: async () =>
        withConsoleErrors(findBackups(await withConsoleErrors(transport.read()), may, clock)),
    };
  };
  return {
    gate: { hint, check, admit },
    path: "/",
    readConsolePage,
    close: () => ensemble.release(),
  };
}
