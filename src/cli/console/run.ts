/** `ensemble console`: the console of the ensemble that the options name. */
import { setTimeout as delay } from "node:timers/promises";
import { acceptsClients, askMember, type TargetEnsemble } from "../../admin/index.ts";
import { createSource, isServerFolder, openStore } from "../../backup/index.ts";
import { EnsembleError, formatAddress, wrongValue } from "../../base/index.ts";
import { parseConnectString } from "../../client/index.ts";
import { ArchiveBackups, EnsembleContext, type Backups } from "../../console/index.ts";
import { UNNAMED } from "../backup/archive-options.ts";
import { SHORT_RETRY_TIMEOUT_MS } from "../backup/open-archive-store.ts";
import { readDialler } from "../backup/read-dialler.ts";
import { accessOf, connectByFlags } from "../shared/access/connect.ts";
import { loginName } from "../shared/access/login-name.ts";
import { targetByFlags } from "../shared/access/member-flags.ts";
import { Output } from "../shared/output/output.ts";
import type { ConsoleDeps, ConsoleFlags } from "./console-options.ts";
import { serveEnsemble } from "./serve-ensemble.ts";

/** Each write opens a session, so it waits only briefly for members that may be frozen. */
const SLOW_MEMBER_MS = 200;

export async function runConsole(flags: ConsoleFlags, deps: ConsoleDeps): Promise<void> {
  const target = targetByFlags(flags, deps);
  const ensemble = new EnsembleContext({
    name: flags.server,
    target,
    chroot: parseConnectString(flags.server).chroot,
    clock: deps.clock,
    ...(await openBackups(flags, target, deps)),
    adminLogins: () => accessOf(flags, deps.env),
    connect: async () => {
      return connectByFlags({ ...flags, server: await allServers(flags.server, target) }, deps.env);
    },
  });
  // Discover the other members now, while the seed server is still up.
  void target.find();
  await serveEnsemble(
    { ensemble, caller: { name: flags.user ?? loginName(), lacks: {} } },
    flags,
    deps,
  );
}

/** Returns a connection string with the confirmed members, to survive losing the seed. */
async function allServers(given: string, target: TargetEnsemble): Promise<string> {
  const { servers, chroot } = parseConnectString(given);
  const { members } = await target.find();
  if (!members.some(({ confirm }) => confirm)) return given;
  const addresses = [...servers];
  const enough = Promise.withResolvers<unknown>();
  const asked = members.map(async (member) => {
    const answer = await askMember(member, target.options);
    if (!answer.ok || member.address === null) return;
    addresses.push(member.address);
    if (acceptsClients(answer.value)) enough.resolve(delay(SLOW_MEMBER_MS));
  });
  await Promise.race([Promise.all(asked), enough.promise]);
  return [...new Set(addresses.map(formatAddress))].join(",") + chroot;
}

/** Opens the archive that the options of `ensemble console` name. */
async function openBackups(
  flags: ConsoleFlags,
  target: TargetEnsemble,
  deps: ConsoleDeps,
): Promise<{ backups?: Backups }> {
  const { archive, ensemble, server, quorumTls, identity = [], recipient = [] } = flags;
  if (archive === undefined) {
    const given = ensemble ?? quorumTls ?? flags.quorumConfig ?? identity[0] ?? recipient[0];
    if (given === undefined && flags.allowPlaintext !== true) return {};
    const options =
      "--ensemble, --identity, --recipient, --allow-plaintext, --quorum-config and --quorum-tls";
    throw new EnsembleError("usage", `${options} require --archive`);
  }
  if (await isServerFolder(archive)) {
    throw wrongValue("--archive", archive, "an archive, not the dataDir of a server");
  }
  if (ensemble !== undefined && !/^\w[\w.~-]*$/u.test(ensemble)) {
    throw wrongValue("--ensemble", ensemble, "a name that 'ensemble backup list' prints");
  }
  const { clock, env } = deps;
  const keys = { identity, recipient };
  const output = new Output({}, deps);
  const backups = new ArchiveBackups({
    archive,
    keys,
    store: await openStore(archive, keys, { patienceMs: SHORT_RETRY_TIMEOUT_MS }),
    allowsPlaintext: flags.allowPlaintext,
    named: ensemble,
    name: UNNAMED,
    target,
    root: parseConnectString(server).chroot || "/",
    clock,
    source: createSource({
      servers: server,
      access: () => accessOf(flags, env),
      dialler: await readDialler(flags, deps, output),
    }),
  });
  return { backups };
}
