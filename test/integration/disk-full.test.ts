/**
 * Servers whose log is on a disk that fills up. They acknowledge nothing that is not durable, and
 * continue by themselves as soon as there is space. The servers run in this process, on real disks.
 */
import { appendFileSync, cpSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import type { LogFields, Logger } from "../../src/base/index.ts";
import type { EnsembleClient } from "../../src/client/index.ts";
import { loadServerConfig } from "../../src/config/index.ts";
import { startServer } from "../../src/server/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { connectStringOf, layOutEnsemble } from "../support/ensemble/member-layout.ts";
import type { MemberLayout } from "../support/ensemble/member-layout.ts";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { eventually } from "../support/eventually.ts";
import { expectDurationBelow } from "../support/expect-duration.ts";
import { describeWithSmallDisks, smallDisk } from "../support/small-disk.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const MiB = 1024 * 1024;
const WRITE_BYTES = 20_000;

/** Keeps the messages about the disk. */
class DiskLog implements Logger {
  readonly messages: string[] = [];
  debug(): void {
    // Not needed.
  }
  info(message: string): void {
    this.#keep(message);
  }
  warn(message: string, fields?: LogFields): void {
    const reason = fields?.["reason"];
    this.#keep(typeof reason === "string" ? reason : message);
  }
  error(message: string): void {
    this.#keep(message);
  }
  child(): Logger {
    return this;
  }
  #keep(message: string): void {
    if (/disk/iu.test(message)) this.messages.push(message);
  }
}

async function start({ zooCfgPath }: MemberLayout) {
  const logger = new DiskLog();
  const config = loadServerConfig(zooCfgPath);
  const server = await startServer({ config, logger, clock: systemTimers });
  onTestFinished(() => server.stop());
  return { server, logger };
}

function layOut(count: number): Promise<MemberLayout[]> {
  const config = { tickTime: 500, ...FAILOVER, preAllocSize: 64 };
  return layOutEnsemble(count, { baseFolder: temporaryFolder(), config });
}

async function connectTo(members: readonly MemberLayout[]): Promise<EnsembleClient> {
  const client = await connect(connectStringOf(members));
  onTestFinished(() => client.close());
  return client;
}

/** Starts writes one after the other; `acknowledged` holds the paths of those that succeeded. */
function startWriting(client: EnsembleClient, root: string) {
  const acknowledged: string[] = [];
  const state = { acknowledged, isStopped: false, run: Promise.resolve() };
  const write = async (): Promise<void> => {
    for (let count = 0; !state.isStopped; count++) {
      const name = `${root}-${count}`;
      try {
        await client.create(name, Buffer.alloc(WRITE_BYTES, "x"));
        acknowledged.push(name);
      } catch {
        // The connection was lost: the write may have been applied, but was not acknowledged.
        await sleep(20);
      }
    }
  };
  state.run = write();
  return state;
}

async function missing(client: EnsembleClient, paths: readonly string[]): Promise<string[]> {
  const stats = await Promise.all(paths.map((name) => client.exists(name)));
  return paths.filter((_, index) => stats[index] === null);
}

/** Returns what the readiness probe and the metrics report. */
async function readiness(adminPort: number | null) {
  const base = `http://127.0.0.1:${adminPort}`;
  const probe = await fetch(`${base}/readyz`);
  const { causes = [] } = (await probe.json()) as { causes?: { code: string }[] };
  const monitor = (await (await fetch(`${base}/commands/monitor`)).json()) as Record<
    string,
    unknown
  >;
  const codes = causes.map(({ code }) => code);
  return { status: probe.status, codes, full: monitor["ensemble_disk_full"] };
}

describeWithSmallDisks("A server on a full disk", () => {
  test("acknowledges no writes but answers reads, and recovers when there is space", async () => {
    const disk = smallDisk(8 * MiB);
    const [member] = await layOut(1);
    if (member === undefined) throw new Error("One server was laid out");
    const admin = "admin.enableServer=true\nadmin.serverPort=0\n";
    appendFileSync(member.zooCfgPath, `dataLogDir=${disk.folder}\n${admin}`);
    const { server, logger } = await start(member);
    const [writer, reader] = [await connectTo([member]), await connectTo([member])];
    const writing = startWriting(writer, "/a");
    await eventually("writes go on", () => writing.acknowledged.length > 20);
    disk.fill();
    await eventually("the disk is full", () => logger.messages.length > 0);
    const acknowledged = [...writing.acknowledged];
    await sleep(1500);
    expect(writing.acknowledged).toEqual(acknowledged);
    expect(await missing(reader, acknowledged)).toEqual([]);
    expect(await readiness(server.adminPort)).toEqual({
      status: 503,
      codes: ["disk-full"],
      full: 1,
    });

    // A server that starts from a copy of the full disk has every acknowledged write.
    const [copy] = await layOut(1);
    if (copy === undefined) throw new Error("One server was laid out");
    cpSync(path.join(member.dataFolder, "version-2"), path.join(copy.dataFolder, "version-2"), {
      recursive: true,
    });
    cpSync(path.join(disk.folder, "version-2"), path.join(copy.dataFolder, "version-2"), {
      recursive: true,
    });
    await start(copy);
    expect(await missing(await connectTo([copy]), acknowledged)).toEqual([]);

    const freedAtMs = performance.now();
    disk.empty();
    await eventually("writes go on", () => writing.acknowledged.length > acknowledged.length);
    expectDurationBelow(performance.now() - freedAtMs, 10_000);
    writing.isStopped = true;
    await writing.run;
    expect(await missing(reader, writing.acknowledged)).toEqual([]);
    expect(await readiness(server.adminPort)).toEqual({ status: 200, codes: [], full: 0 });
    expect(logger.messages).toEqual([
      "Disk full: nothing is acknowledged until there is space",
      "Disk has space again",
    ]);
  });

  test("stops cleanly, without losing an acknowledged write", async () => {
    const disk = smallDisk(8 * MiB);
    const [member] = await layOut(1);
    if (member === undefined) throw new Error("One server was laid out");
    appendFileSync(member.zooCfgPath, `dataLogDir=${disk.folder}\n`);
    const { server, logger } = await start(member);
    const writing = startWriting(await connectTo([member]), "/a");
    disk.fill();
    await eventually("the disk is full", () => logger.messages.length > 0);
    writing.isStopped = true;
    await server.stop();
    await server.done;
    disk.empty();
    await start(member);
    expect(await missing(await connectTo([member]), writing.acknowledged)).toEqual([]);
  });
});

describeWithSmallDisks("A quorum of which one disk is full", () => {
  test.each(["leader", "follower"])(
    "keeps acknowledging writes when it is the %s's disk",
    async (who) => {
      const disk = smallDisk(8 * MiB);
      const members = await layOut(3);
      // If all have the same history, the server with the highest id is elected.
      const hurt = members[who === "leader" ? 2 : 0];
      if (hurt === undefined) throw new Error("Three servers were laid out");
      appendFileSync(hurt.zooCfgPath, `dataLogDir=${disk.folder}\n`);
      const servers = await Promise.all(members.map(start));
      const { logger } = servers[members.indexOf(hurt)]!;
      const others = members.filter((member) => member !== hurt);
      const writing = startWriting(await connectTo(others), "/q");
      await eventually("writes go on", () => writing.acknowledged.length > 20);
      const before = logger.messages.length;
      disk.fill();
      await eventually("the disk is full", () => logger.messages.length > before);
      // More than the server may hold in memory: it gives up its role, and the others continue.
      const goal = writing.acknowledged.length + Math.ceil((40 * MiB) / WRITE_BYTES);
      await eventually("writes go on", () => writing.acknowledged.length > goal);
      expect(logger.messages.slice(before)).toEqual([
        "Disk full: nothing is acknowledged until there is space",
        "The disk and the write queue are full",
      ]);
      // Without the ballast the data that waits in memory still would not fit: the disk must grow.
      disk.empty();
      disk.grow(256 * MiB);
      const healed = await connectTo([hurt]);
      writing.isStopped = true;
      await writing.run;
      await healed.sync("/");
      expect(await missing(healed, writing.acknowledged)).toEqual([]);
    },
  );
});
