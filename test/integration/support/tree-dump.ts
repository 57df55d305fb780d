/**
 * Dumps the whole tree that one server shows to a client, to compare servers: one line for each
 * node, with its data and every field of its Stat. A sync makes the server catch up first.
 */
import type { ClientOptions, Stat } from "../../../src/client/index.ts";
import { connect } from "../../support/strict-client.ts";

/** A node as a client reads it. */
export interface DumpedNode {
  readonly data: string;
  readonly stat: Stat;
}

/** All nodes of a server, by path. */
export type TreeDump = ReadonlyMap<string, DumpedNode>;

/** Number of nodes that are read at the same time. */
const pipelined = 500;

/** Reads the tree of the server at `address`. */
export async function dumpTree(address: string, options: ClientOptions = {}): Promise<TreeDump> {
  const client = await connect(address, options);
  try {
    await client.sync("/");
    const nodes = new Map<string, DumpedNode>();
    const open = ["/"];
    while (open.length > 0) {
      const read = open.splice(0, pipelined).map(async (path) => {
        const [{ data, stat }, { children }] = await Promise.all([
          client.getData(path),
          client.getChildren(path),
        ]);
        nodes.set(path, { data: data?.toString("latin1") ?? "", stat });
        const prefix = path === "/" ? "/" : `${path}/`;
        for (const child of children) open.push(prefix + child);
      });
      await Promise.all(read);
    }
    return nodes;
  } finally {
    await client.close();
  }
}

/** Returns the dump as sorted lines, which are easy to read when a comparison fails. */
export function formatDump(dump: TreeDump): string[] {
  const lines = [...dump].map(([path, { data, stat }]) => {
    const fields = Object.entries(stat).map(([name, value]) => `${name}=${String(value)}`);
    return `${path} "${data}" ${fields.join(" ")}`;
  });
  return lines.sort();
}
