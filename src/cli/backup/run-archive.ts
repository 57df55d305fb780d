/** `ensemble backup create` and `ensemble backup archive`. */
import { writeFile } from "node:fs/promises";
import {
  ArchiverStatus,
  BackupError,
  Schedule,
  StatusServer,
  Upkeep,
  createArchiverRegistry,
  createBase,
  drillApart,
  findMembers,
  openStore,
  runArchiver,
} from "../../backup/index.ts";
import type {
  ArchiverEvent,
  ArchiverOptions,
  UpkeepEvent,
  UpkeepOptions,
} from "../../backup/index.ts";
import { formatHex } from "../../wire/index.ts";
import { readAccess } from "../access/read-access.ts";
import type { BackupDeps, CreateFlags, FollowFlags } from "./backup-deps.ts";
import { describeArchiverEvent } from "./describe-archiver-event.ts";
import { createTlsDialler } from "./quorum-tls.ts";
import { readPort } from "./read-port.ts";
import { readCount } from "../option-values.ts";
import { readRetention } from "./read-retention.ts";
import type { RetentionFlags } from "./read-retention.ts";
import { withProgress } from "./with-progress.ts";

export interface ArchiveFlags extends FollowFlags, RetentionFlags {
  readonly schedule?: string;
  readonly timeZone: string;
  readonly baseAfter: string;
  readonly healthPort?: string;
}

/** A drill is stopped after this time, and a base from the ensemble takes its place. */
const DRILL_MS_MAX = 3_600_000;

/**
 * A leader has one learner with an id, and the archiver is one. The id of a second connection is
 * higher by this number.
 */
const SECOND_SID_OFFSET = 100n;

export async function runCreate(
  archive: string,
  flags: CreateFlags,
  deps: BackupDeps,
): Promise<void> {
  const options = await readOptions(archive, flags, deps);
  await withProgress(options.store, flags, deps, async (store, print) => {
    const { ensemble, manifest } = await createBase({ ...options, store });
    if (flags.report !== undefined) {
      const { exactFrom, timeMs, nodeCount } = manifest;
      const time = new Date(timeMs).toISOString();
      const report = { ensemble, zxid: formatHex(exactFrom), time, nodeCount };
      // Not written aside: the file may be a mount of its own, as in a pod.
      await writeFile(flags.report, `${JSON.stringify(report)}\n`);
    }
    print(describeArchiverEvent({ kind: "base", ensemble, manifest }) ?? "");
  });
}

/** Resolves after a requested stop. */
export async function runArchive(
  archive: string,
  flags: ArchiveFlags,
  { clock, print, env, onStopSignal }: BackupDeps,
): Promise<void> {
  const options = await readOptions(archive, flags, { clock, print, env });
  const { store, sid } = options;
  const status = new ArchiverStatus(store, clock);
  let last = "";
  const onEvent = (event: ArchiverEvent | UpkeepEvent): void => {
    status.receive(event);
    const line = describeArchiverEvent(event) ?? last;
    // While no server answers, each try fails in the same way.
    if (line !== last) print(line);
    last = line;
  };
  const { schedule, timeZone, baseAfter, healthPort, recipient = [], identity = [] } = flags;
  const keys = { recipient, identity };
  // With public keys alone, an archiver cannot read what it has written.
  const mayDrill = recipient.length === 0 || identity.length > 0;
  const drill: UpkeepOptions["drill"] = (ensemble, signal) =>
    drillApart({ archive, keys, ensemble, nowMs: clock.wallMs() }, DRILL_MS_MAX, signal);
  const upkeep = new Upkeep(
    {
      store,
      clock,
      schedule: schedule === undefined ? null : new Schedule(schedule, timeZone),
      baseAfter: readCount("--base-after", baseAfter),
      retention: readRetention(flags),
      drill: mayDrill ? drill : null,
      createBase: () => createBase({ ...options, sid: sid + SECOND_SID_OFFSET }),
    },
    status,
    onEvent,
  );
  const server =
    healthPort === undefined ? null : new StatusServer(status, createArchiverRegistry(status));
  const port = await server?.listen(readPort("--health-port", healthPort ?? ""));
  if (port !== undefined) print(`Status: http://127.0.0.1:${port}/status`);
  const stop = new AbortController();
  onStopSignal(() => {
    stop.abort();
  });
  await Promise.all([runArchiver(options, stop.signal, onEvent), upkeep.run(stop.signal)]);
  await server?.close();
}

async function readOptions(
  archive: string,
  flags: FollowFlags,
  { clock, print, env }: Pick<BackupDeps, "clock" | "print" | "env">,
): Promise<ArchiverOptions> {
  const { server, name, id, observerPort, quorumTls, ...keys } = flags;
  // Wrong options end the command here. Each connection reads the files again, as they may change.
  readAccess(flags, env);
  if (!/^\w[\w.-]{0,99}$/u.test(name)) {
    throw new BackupError(
      "usage",
      `--name is '${name}': expected letters, digits, '.', '-' and '_'`,
    );
  }
  if (!/^[1-9]\d{0,14}$/u.test(id)) {
    throw new BackupError("usage", `--id is '${id}': expected a whole number from 1`);
  }
  const port = observerPort === undefined ? null : readPort("--observer-port", observerPort);
  return {
    store: await openStore(archive, keys),
    name,
    sid: BigInt(id),
    clock,
    dial: quorumTls === undefined ? undefined : await createTlsDialler(quorumTls, clock, print),
    findMembers: async () => {
      const members = await findMembers(server, readAccess(flags, env));
      // Followers accept learners at this port, and the leader does not.
      return members.map((member) => ({ ...member, quorumPort: port ?? member.quorumPort }));
    },
  };
}
