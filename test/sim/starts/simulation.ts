/**
 * A restart changes no decision. One run starts a server with the files of a `StartCase`, and again
 * with what that start has left.
 * It also starts with what a kill or a power failure before each I/O call would have left, and
 * after a first start in which a change of the disk has failed.
 */
import { crc32 } from "node:zlib";
import { formatHex } from "../../../src/wire/index.ts";
import type { Disk } from "../machine/disk.ts";
import type { OperationKind } from "../machine/file-operations.ts";
import { Member } from "../mistakes/member.ts";
import { observe } from "../mistakes/observer.ts";
import { Stage } from "../mistakes/stage.ts";
import type { StartCase } from "./cases.ts";
import { install, prepareImages, settings } from "./disks.ts";

/** Each power failure keeps a random part of what is unsynced. */
const POWER_FAILURES = 3;

/** In this time, a start has also rewritten the configuration files. */
const START_MS = 150;

export interface StartResult {
  readonly seed: number;
  readonly decision: string;
  /** The different sets of files that interruptions have left. */
  readonly interruptions: number;
  readonly failure?: { readonly message: string };
}

interface Request {
  readonly seed: number;
  readonly override: StartCase;
  readonly print?: ((line: string) => void) | undefined;
}

export function runSimulation({ seed, override: start, print }: Request): StartResult {
  prepareImages();
  const stage = new Stage(seed, settings, print);
  const member = new Member(1n, stage);
  const { machine } = member;
  observe({ members: [member], ledger: { noteShortLog: () => undefined } });
  stage.excuses = (_, error) => {
    member.refusal = error as Error;
    machine.keepDown();
    return "code" in member.refusal;
  };
  const decide = (atCall?: (kind: OperationKind) => string | undefined): string => {
    member.start();
    if (atCall !== undefined) machine.intercept(atCall);
    stage.until(() => machine.replica !== undefined || !member.isRunning, 5_000);
    const decision = decisionOf(member);
    stage.wait(START_MS);
    member.crash(false);
    return decision;
  };
  const left = new Map<string, { readonly disk: Disk; readonly how: string }>();
  const keep = (disk: Disk, how: string): boolean => {
    const key = filesOf(disk, "/");
    if (left.has(key)) return false;
    left.set(key, { disk, how });
    return true;
  };

  install(member, start);
  const given = dynamicFiles(machine.disk);
  let calls = 0;
  const changes: number[] = [];
  const decision = decide((kind) => {
    calls += 1;
    keep(machine.disk.copy(), `a kill before call ${calls}`);
    if (kind === "read") return undefined;
    changes.push(calls);
    for (let count = 0; count < POWER_FAILURES; count++) {
      const disk = machine.disk.copy();
      disk.crash(stage.random);
      keep(disk, `a power failure before call ${calls}`);
    }
    return undefined;
  });
  const result = (message?: string): StartResult => {
    const failure = { message: `${JSON.stringify(start)}: ${message}` };
    return { seed, decision, interruptions: left.size, ...(message !== undefined && { failure }) };
  };
  if (decision.includes("unproven") && dynamicFiles(machine.disk) !== given)
    return result("an unproven membership was written under a version");
  keep(machine.disk.copy(), "a whole start");
  for (const failing of start.failsCalls === true ? changes : []) {
    install(member, start);
    calls = 0;
    decide(() => (++calls === failing ? "EIO" : undefined));
    keep(machine.disk.copy(), `EIO at call ${failing}`);
  }
  for (const { disk, how } of left.values()) {
    for (const folder of ["/data/", "/conf/"]) machine.disk.wipe(folder);
    for (const [path, { bytes }] of disk.filesUnder("/")) machine.disk.install(path, bytes);
    const next = decide();
    if (next !== decision) return result(`first\n${decision}\nbut after ${how}\n${next}`);
  }
  return result();
}

function decisionOf({ machine, refusal }: Member): string {
  if (machine.replica === undefined) return `refuses: ${refusal?.message}`;
  const { membership, lastSeen, volumeState, standing, lastZxid } = machine.replica.peer;
  const { branch, committedZxid = 0n, historyId } = standing;
  // A sole voter serves at once. It then names its history, and gives its membership a version.
  const isAlone = membership.voters.length === 1;
  return [
    isAlone ? membership.text.replace(/version=0$|version=\w+0{8}$/u, "") : membership.text,
    membership.unprovenText === undefined ? "proven" : `unproven: ${membership.unprovenText}`,
    `proposed: ${lastSeen?.text}`,
    `disk: ${volumeState} up to ${formatHex(lastZxid)}`,
    `branch: ${branch?.origin?.cause}`,
    ...(isAlone ? [] : [`history: ${historyId}`, `committed: ${formatHex(committedZxid)}`]),
  ].join("\n");
}

function dynamicFiles(disk: Disk): string {
  return filesOf(disk, "/conf/zoo.cfg.dynamic.", /\.next$/u);
}

function filesOf(disk: Disk, prefix: string, ignored?: RegExp): string {
  const files = [...disk.filesUnder(prefix)].filter(([path]) => ignored?.test(path) !== true);
  // No start reads a temporary file, so its content makes no difference.
  const sumOf = (path: string, bytes: Buffer) => (path.endsWith(".tmp") ? 0 : crc32(bytes));
  return files
    .map(([path, { bytes }]) => `${path} ${sumOf(path, bytes)}`)
    .sort()
    .join();
}
