/** Runs a shell over a fake connection, for tests. */
import { Writable } from "node:stream";
import { runCommand, type Shell } from "../../../../src/cli/shell/run-command.ts";
import { ShellSession } from "../../../../src/cli/shell/shell-session.ts";
import { EnsembleClient, fixedSession } from "../../../../src/client/index.ts";
import { JuteReader, JuteWriter, OpCode, readMultiRequest } from "../../../../src/wire/index.ts";
import { writeMultiResponse } from "../../../support/reference-codecs.ts";
import { FakeTimers } from "../../../support/fake-timers.ts";
import { FakeTransport } from "../../../client/support/fake-transport.ts";
import { commandDeps } from "../../support/command-deps.ts";
import { int, reply, statBytes, text } from "../../../client/support/server-bytes.ts";

/** A shell for which the test plays the servers. */
export interface Bench {
  readonly context: Shell;
  /** The lines on standard output. `told` has those on standard error. */
  readonly printed: string[];
  readonly told: string[];
  readonly transport: FakeTransport;
  readonly timers: FakeTimers;
}

/** Opens a shell on a connection that the test answers. */
export async function bench(options: Partial<Shell> = {}): Promise<Bench> {
  const timers = new FakeTimers();
  const transport = new FakeTransport();
  const session = new ShellSession(async (servers) => {
    const client = new EnsembleClient(servers, { ...fixedSession, timers, transport });
    await timers.advance(0);
    transport.last.accept();
    await timers.settle();
    return client;
  });
  await session.connect("zk1");
  const [printed, told]: [string[], string[]] = [[], []];
  const streams = { stdout: intoLines(printed), stderr: intoLines(told) };
  const context: Shell = {
    ...{ session, deps: commandDeps(streams), flags: {}, version: "1.2.3", user: undefined },
    ...{ isScript: false, isSingle: false, isZkCli: false },
    ...options,
  };
  return { context, printed, told, transport, timers };
}

/** Returns a stream that appends the lines written to it to `lines` at once. */
function intoLines(lines: string[]): Writable {
  return new Writable({
    write: (chunk, _encoding, done) => {
      lines.push(...String(chunk).replace(/\n$/u, "").split("\n"));
      done();
    },
  });
}

/**
 * Runs a command and answers its requests in turn with `answers`: bodies or error codes. Returns
 * the requests.
 */
export async function run(
  { context, transport, timers }: Bench,
  line: string,
  ...answers: readonly (Buffer | number)[]
): Promise<{ op: number; path: string }[]> {
  const outcome = runCommand(context, line.split(" ")).then(
    () => undefined,
    (error: unknown) => error,
  );
  const seen: { op: number; path: string }[] = [];
  const left = [...answers];
  await timers.settle();
  for (let sent = transport.last.takeRequests(); sent.length > 0;) {
    for (const { xid, op, body } of sent) {
      if (op === OpCode.multi) {
        const paths = deletedBy(body);
        seen.push({ op, path: paths.join(" ") });
        transport.last.handlers.received(reply(xid, { body: allDeleted(paths.length) }));
        continue;
      }
      seen.push({
        op,
        path: body.length < 4 ? "" : body.toString("utf8", 4, 4 + body.readInt32BE(0)),
      });
      const answer = left.shift() ?? Buffer.alloc(0);
      const isError = typeof answer === "number";
      transport.last.handlers.received(reply(xid, isError ? { err: answer } : { body: answer }));
    }
    await timers.settle();
    sent = transport.last.takeRequests();
  }
  const error = await outcome;
  if (error !== undefined) throw error as Error;
  return seen;
}

function deletedBy(body: Buffer): string[] {
  return readMultiRequest(new JuteReader(body)).map((op) => {
    return op.type === OpCode.delete ? op.request.path : "";
  });
}

function allDeleted(count: number): Buffer {
  const writer = new JuteWriter();
  const results = Array.from({ length: count }, () => ({ type: OpCode.delete }) as const);
  writeMultiResponse(writer, results);
  return writer.takeCopy();
}

/** Builds the reply to a request for children. */
export const children = (...names: string[]): Buffer =>
  Buffer.concat([int(names.length), ...names.map((name) => text(name)), statBytes()]);
