/**
 * `ensemble member`: the command that the pods of an ensemble run. It makes the configuration of a
 * server from the files that the operator has mounted and from the pod's volume. It then runs the
 * server in the same process until it is asked to stop. While the server runs, it applies new
 * settings of the operator as far as they need no restart, and takes part in restores. `ensemble
 * up` also runs its members with this command, each with a directory of its own.
 */
import type { Command } from "commander";
import { hashText } from "../../base/index.ts";
import {
  TENANTS_KEY,
  loadServerConfig,
  type ServerConfig,
  type Variables,
} from "../../config/index.ts";
import {
  RestoreFollower,
  findHome,
  followMembers,
  followSettings,
  keepTenants,
  readMemberSource,
  TEXT_BYTES_MAX,
  openMounted,
  prepareMember,
  rereadMember,
  settingsFileOf,
} from "../../operator/in-pod/index.ts";
import type { RecoveryOptions } from "../../operator/in-pod/prepare-for-recovery.ts";
import { OperatorError, componentOf, memberIdOf } from "../../operator/index.ts";
import { isEnsembleId } from "../../wire/index.ts";
import { addExamples } from "../shared/examples.ts";
import { addServeOptions, serve, whenStopRequested } from "../shared/serve.ts";
import type { ServeDeps, ServeFlags } from "../shared/serve.ts";

/** Dependencies of the command, which the process provides. */
export interface MemberDeps extends ServeDeps {
  /** The pod's name from the environment; null when it is not set. */
  readonly podName: string | null;
  /** The pod's uid, by which the other members can fence it; null when it is not set. */
  readonly podUid: string | null;
  /** Rejects if a server with this configuration would lack a key, a keytab or a KDC. */
  readonly checkRestart: (config: ServerConfig) => Promise<void>;
  readonly env: Variables;
  /** Runs the command again in the same process when it has ended, unless a signal stops it. */
  readonly runAgain: () => void;
}

interface MemberFlags extends ServeFlags {
  readonly config: string;
  readonly name?: string;
  readonly recovery?: string;
  readonly listedAddresses?: boolean;
}

/** Adds the command to `program`. */
export function registerMember(program: Command, deps: MemberDeps): void {
  const command = program
    .command("member", { hidden: true })
    .description("run this pod's member (started by the operator)")
    .option("--config <dir>", "the mounted ConfigMap", "/etc/ensemble")
    .option("--name <pod>", "the pod's name (default: POD_NAME of the environment)")
    .option("--recovery <uid>", "ensemble identity assigned by a recovery")
    .option("--listed-addresses", "use the addresses in the ConfigMap, not those on the volume")
    .showHelpAfterError("To list the members of an ensemble, run 'ensemble status'.");
  addExamples(command, ["member --name three-1", "Run member 1 of the Ensemble 'three'"]);
  addServeOptions(command).action(async (flags: MemberFlags) => {
    const name = flags.name ?? deps.podName ?? "";
    const id = memberIdOf(name);
    if (id === null) {
      return command.error(`error: expected a pod name with an ordinal, found '${name}'`);
    }
    if (deps.podUid !== null && !isEnsembleId(deps.podUid)) {
      const found = String(deps.podUid);
      return command.error(`error: expected the uid of a pod in POD_UID, found '${found}'`);
    }
    await runMember(id, { ...flags, name }, deps);
  });
}

async function runMember(
  id: number,
  flags: MemberFlags & { readonly name: string },
  deps: MemberDeps,
): Promise<void> {
  const stopWanted = whenStopRequested(flags, deps);
  const logger = await deps.createLogger({ file: flags.logFile ?? null, level: flags.logLevel });
  const home = await findHome(flags.config, { id, pod: flags.name });
  const stopping = new AbortController();
  void stopWanted.then(() => stopping.abort());
  try {
    await followOrders(
      { id, ensembleUid: flags.recovery, logger, signal: stopping.signal },
      flags,
      deps,
    );
  } catch (error) {
    if (stopping.signal.aborted) return;
    throw error;
  }
  const { file, settings, isFounding } = await prepareMember(
    flags.config,
    id,
    flags.listedAddresses,
    home,
  );
  logger.info("Wrote the configuration", { server: String(id), file, isFounding });
  const source = readMemberSource(deps.env);
  const readFile = keepTenants();
  const config = {
    ...loadServerConfig(file, source, readFile),
    settingsDigest: hashText(settings),
    incarnation: deps.podUid,
  };
  const settingsFile = settingsFileOf(flags.config);
  const restores = new RestoreFollower({
    configFolder: flags.config,
    ensembleUid: config.ensembleId,
    isObserver: componentOf(id) === "observers",
    checkRestart: () => deps.checkRestart(rereadMember(settingsFile, file, source, readFile)),
    logger,
  });
  const switched = restores.whenSwitched.then(() => "switched" as const);
  const end = Promise.race([stopWanted, switched]).then((cause) => {
    if (cause !== "switched") return undefined;
    logger.warn("Restarting the member after a restore");
    deps.runAgain();
    return { handsOver: false };
  });
  await serve(
    {
      config,
      logger,
      stopWanted: end,
      stagedRestore: () => restores.state,
      readConfig: () => rereadMember(settingsFile, file, source, readFile),
      accompany: (server) => {
        // Without this port, the operator could not see the member's state.
        if (server.adminPort === null) throw adminPortTaken(config);
        const keyFiles = keyFilesOf(config);
        const followers = [
          followSettings({ file: settingsFile, text: settings, keyFiles }, server),
          followMembers(flags.config, server),
          restores.start(server),
        ];
        return { close: () => followers.forEach((follower) => follower.close()) };
      },
    },
    deps,
  );
}

/** Returns the files whose change makes a member reload. */
function keyFilesOf({ diskEncryption, sessionKeyFile, settings }: ServerConfig): string[] {
  const files = [diskEncryption?.keyFile, sessionKeyFile, settings.get(TENANTS_KEY)];
  return files.flatMap((file) => file ?? []);
}

/** Does what the operator has ordered for the time before the server starts. */
async function followOrders(
  options: RecoveryOptions,
  { config, recovery }: MemberFlags,
  { podName }: MemberDeps,
): Promise<void> {
  const has = async (name: string) =>
    (await openMounted(config).readText(name, TEXT_BYTES_MAX)) !== null;
  if (recovery === undefined && !(await has("recovery")) && !(await has("verdict"))) return;
  // Loaded only here: it contains the code that reads a server's data, and orders are rare.
  const { prepareForRecovery } = await import("../../operator/in-pod/prepare-for-recovery.ts");
  const { answerProbesDuring } = await import("../../operator/in-pod/answer-probes.ts");
  const preparing = prepareForRecovery(config, options);
  await (podName === null ? preparing : answerProbesDuring(preparing));
}

function adminPortTaken({ admin: { address, port } }: ServerConfig): OperatorError {
  const problem = `Cannot start the admin server on ${address}:${port}: the port is in use`;
  return new OperatorError("PORT_TAKEN", problem);
}
