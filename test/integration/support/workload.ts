/**
 * Several writers that work at the same time below one root, while a test does what it likes to the
 * servers. Each writer has its own session, on a server that its client chooses.
 */
import { connect } from "../../support/strict-client.ts";
import { eventually } from "../../support/eventually.ts";
import type { WriteRecord } from "./write-history.ts";
import { Writer, makeNode, splitOptions, type WriterOptions } from "./writer.ts";

const WRITERS = 4;

export class Workload {
  readonly writers: Writer[];
  readonly #runs: Promise<void>[];

  private constructor(writers: Writer[]) {
    this.writers = writers;
    this.#runs = writers.map((writer) => writer.start().running);
  }

  /** Creates `root` and starts writing below it. `options` take precedence over Writer's own. */
  static async start(
    connectString: string,
    root: string,
    options: WriterOptions = {},
  ): Promise<Workload> {
    const admin = await connect(connectString, splitOptions(options).options);
    await makeNode(admin, root);
    await makeNode(admin, `${root}/queue`);
    await admin.close();
    const writers: Writer[] = [];
    for (let n = 0; n < WRITERS; n++) {
      // Every writer knows all servers, and its client tries them in random order.
      const home = `${root}/writer-${n}`;
      writers.push(await Writer.open(connectString, home, { ...options, queue: `${root}/queue` }));
    }
    return new Workload(writers);
  }

  /** Waits until every writer had another `count` writes acknowledged. @throws if one has failed. */
  async progress(count: number): Promise<void> {
    const goals = this.writers.map((writer) => writer.acknowledged.length + count);
    const progress = eventually("writes go on", () =>
      this.writers.every((writer, n) => writer.acknowledged.length >= (goals[n] ?? 0)),
    );
    await Promise.race([progress, Promise.all(this.#runs).then(() => progress)]);
  }

  /** Ends the writing; returns all histories. @throws if a writer got an unexpected answer. */
  async finish(): Promise<WriteRecord[]> {
    await Promise.all(this.writers.map((writer) => writer.stop()));
    return this.writers.flatMap((writer) => writer.history);
  }
}
