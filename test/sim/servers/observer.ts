/**
 * Observes the servers: what a replica applies, whether it serves, and who leads each epoch. It
 * wraps methods of the shipped classes, once per thread. Each call is reported to the world of the
 * current run.
 */
import { ServerFacts } from "../../../src/server/admin/index.ts";
import { DataTree } from "../../../src/tree/index.ts";
import { CatchUp } from "../../../src/server/replica/catch-up.ts";
import { Replica } from "../../../src/server/replica/replica.ts";
import { RequestProcessor } from "../../../src/server/requests/request-processor.ts";
import { ConnectionLease, isContactLost } from "../../../src/server/sessions/connection-lease.ts";
import { decodeTxn } from "../../../src/wire/index.ts";
import { Peer, type DiskOp, type PeerEvent, type Ready } from "../../../src/zab/index.ts";
import { runningProcess } from "../machine/process.ts";
import { setTimeout as sleep } from "../machine/timers-promises.ts";
import { RetentionChecker } from "./retention-checker.ts";
import type { Server, World } from "./world.ts";

const SPELLS_OUT_CHANCE = 0.25;

let world: World | undefined;

/** Sends all further reports to `newWorld`. */
export function observeFor(newWorld: World): void {
  world = newWorld;
}

/** Returns the machine whose turn it is. */
function here(): Server | undefined {
  const host = runningProcess()?.machine;
  return world?.servers.find((server) => server.host === host);
}

function nameOf(server: Server): string {
  return `server ${server.sid} in life ${server.process?.life}`;
}

/** Installs the observer. To be called once per thread. */
export function installObserver(): void {
  wrap(DataTree.prototype, "applyView", (apply) => {
    return function (this: DataTree, view, reply): number {
      const { header, txn } = decodeTxn(view.payload());
      world?.history.applied(this, this.lastProcessedZxid, header, txn);
      return apply.call(this, view, reply);
    };
  });
  wrap(RequestProcessor.prototype, "applied", (applied) => {
    return function (this: RequestProcessor, ...args: Parameters<typeof applied>): void {
      serves();
      applied.call(this, ...args);
    };
  });
  wrap(RequestProcessor.prototype, "event", (event) => {
    return function (this: RequestProcessor, one: PeerEvent): void {
      if (one.kind === "role") roleChanged(one);
      event.call(this, one);
    };
  });
  wrap(ServerFacts.prototype, "attach", (attach) => {
    return function (this: ServerFacts, parts): void {
      attach.call(this, parts);
      here()?.canHandOver(parts.clients.leadership);
      const { sessionKeys } = this.settings;
      Object.assign(here() ?? {}, { live: this.config.live, sessionKeys });
    };
  });
  wrap(CatchUp.prototype, "backlog", (backlog) => {
    return async function* (this: CatchUp, caughtUp) {
      // Simulated snapshots are too small for a backlog to build up.
      await sleep(Number(this.sentZxid % 3n) * 100);
      yield* backlog.call(this, caughtUp);
    };
  });
  wrap(Replica.prototype, "start", (start) => {
    return function (this: Replica, election): void {
      here()?.takesPart(this);
      // Some lives speak only ZooKeeper's dialect, so that most ensembles mix both.
      this.links.offersRuns = (world?.random.next() ?? 1) >= SPELLS_OUT_CHANCE;
      // Most servers buffer only a run or two, so that backlogs come from the log.
      const life = here()?.process?.life ?? 0;
      if (life % 3 !== 0) this.logSync.bufferBytesMax = 500 * (life % 3);
      logged(this.peer.lastZxid);
      start.call(this, election);
    };
  });
  // Session keys decide session ids, which are part of the trace.
  wrap(crypto, "getRandomValues", () => (array) => {
    const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
    bytes.set(bytes.map(() => 256 * (world?.random.next() ?? 0)));
    return array;
  });
  installDiskObserver();
  installRetentionChecker();
  installLossCounter();
}

function installLossCounter(): void {
  wrap(RequestProcessor.prototype, "treeReplaced", (replaced) => {
    return function (this: RequestProcessor): void {
      // The old tree first gives way to an empty one.
      if (world && this.lastZxid > 0n) world.losses.counts.reloads += 1;
      replaced.call(this);
    };
  });
  const sessions = new WeakMap<ConnectionLease, bigint>();
  wrap(RequestProcessor.prototype, "touch", (touch) => {
    return function (this: RequestProcessor, connection): void {
      sessions.set(connection.lease, connection.sessionId);
      touch.call(this, connection);
    };
  });
  wrap(ConnectionLease.prototype, "hasExpired", (hasExpired) => {
    return function (this: ConnectionLease, nowMs, confirmedAtMs, timeoutMs): boolean {
      const isOver = hasExpired.call(this, nowMs, confirmedAtMs, timeoutMs);
      const state = isContactLost(nowMs - confirmedAtMs, timeoutMs) ? "withholding" : "valid";
      world?.losses.noteLease(sessions.get(this) ?? 0n, isOver ? "ended" : state);
      return isOver;
    };
  });
}

function installRetentionChecker(): void {
  const checkers = new WeakMap<RequestProcessor, RetentionChecker>();
  const checkerOf = (server: RequestProcessor): RetentionChecker => {
    const checker = checkers.get(server) ?? new RetentionChecker(server);
    checkers.set(server, checker);
    return checker;
  };
  wrap(RequestProcessor.prototype, "suspend", (suspend) => {
    return function (this: RequestProcessor): void {
      checkerOf(this).watch(() => suspend.call(this));
    };
  });
  wrap(RequestProcessor.prototype, "event", (event) => {
    return function (this: RequestProcessor, one: PeerEvent): void {
      if (one.kind !== "role") {
        event.call(this, one);
        return;
      }
      checkerOf(this).watch(() => event.call(this, one));
      if (one.serving && this.replica.isServing) checkerOf(this).serves(one.epoch);
    };
  });
}

/** Reports what each peer knows to be on its disk. */
function installDiskObserver(): void {
  const started = new WeakMap<Peer, DiskOp[]>();
  wrap(Peer.prototype, "ready", (ready) => {
    return function (this: Peer): Ready {
      const taken = ready.call(this);
      const before = started.get(this);
      if (before === undefined) started.set(this, [...taken.disk]);
      else before.push(...taken.disk);
      return taken;
    };
  });
  wrap(Peer.prototype, "persisted", (persisted) => {
    return function (this: Peer, seq): void {
      const ops = started.get(this) ?? [];
      while (ops[0] !== undefined && ops[0].seq <= seq) {
        const op = ops.shift();
        if (op?.kind === "append") logged(op.run.last);
      }
      persisted.call(this, seq);
    };
  });
  wrap(Peer.prototype, "replaced", (replaced) => {
    return function (this: Peer, seq, lastZxid, configText): void {
      const server = here();
      // The acknowledgements of a history that was set aside remain, as those of a lost disk do.
      if (server !== undefined && lastZxid >= 0n)
        world?.history.quorums.replaced(server.sid, lastZxid);
      replaced.call(this, seq, lastZxid, configText);
    };
  });
}

function logged(zxid: bigint): void {
  const server = here();
  if (server !== undefined) world?.history.quorums.logged(server.sid, zxid);
}

function wrap<T, K extends keyof T>(prototype: T, name: K, around: (original: T[K]) => T[K]): void {
  prototype[name] = around(prototype[name]);
}

function serves(): void {
  const server = here();
  if (server?.replica === undefined) return;
  world?.history.serves(server.replica.tree, nameOf(server));
}

function roleChanged({ role, serving, epoch, leader }: Extract<PeerEvent, { kind: "role" }>): void {
  const server = here();
  if (server === undefined) return;
  world?.note(server.sid, `is ${role}`, serving ? "serving" : "not serving", epoch, leader);
  if (!serving) return;
  // If the server no longer serves, its tree may hold undecided transactions that no client sees.
  if (server.isServing) serves();
  if (role === "leading") world?.history.leads(epoch, server.sid, nameOf(server));
}
