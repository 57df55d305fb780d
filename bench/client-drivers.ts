/** The client libraries that are compared, behind one interface. Each has promises for results. */
import { createRequire } from "node:module";
import path from "node:path";
import { pathToFileURL } from "node:url";

/** One connected client. */
export interface ClientDriver {
  get(path: string): Promise<unknown>;
  set(path: string, data: Buffer): Promise<unknown>;
  create(path: string, data: Buffer): Promise<unknown>;
  /** Reads a node and sets a watch on it. */
  watch(path: string, onEvent: () => void): Promise<unknown>;
  close(): Promise<void> | void;
}

/** What is used of `node-zookeeper-client`. */
interface CallbackClient {
  once(event: "connected", listener: () => void): void;
  connect(): void;
  close(): void;
  getData(path: string, watcher: (() => void) | undefined, done: Callback): void;
  setData(path: string, data: Buffer, version: number, done: Callback): void;
  create(path: string, data: Buffer, done: Callback): void;
}

type Callback = (error: Error | null, result?: unknown) => void;

/** What is used of `zookeeper`. */
interface NativeClient {
  once(event: "connect", listener: () => void): void;
  init(options: Readonly<Record<string, unknown>>): void;
  close(): void;
  get(path: string, watch: boolean): Promise<unknown>;
  set(path: string, data: Buffer, version: number): Promise<unknown>;
  create(path: string, data: Buffer, flags: number): Promise<unknown>;
  w_get(path: string, watcher: () => void): Promise<unknown>;
}

/** Connects a client by the name of its package. `folder` has the package in `node_modules`. */
export const drivers: Readonly<
  Record<string, (address: string, folder: string) => Promise<ClientDriver>>
> = {
  async ensemble(address, folder) {
    const entry = pathToFileURL(path.join(folder, "dist", "index.js")).href;
    const { connect } = (await import(entry)) as typeof import("../src/index.ts");
    const client = await connect(address);
    return {
      get: (node) => client.getData(node),
      set: (node, data) => client.setData(node, data),
      create: (node, data) => client.create(node, data),
      watch: (node, onEvent) => client.getData(node, { watch: onEvent }),
      close: () => client.close(),
    };
  },

  async "node-zookeeper-client"(address, folder) {
    const library = load(folder, "node-zookeeper-client") as {
      createClient(servers: string): CallbackClient;
    };
    const client = library.createClient(address);
    const connected = new Promise<void>((resolve) => {
      client.once("connected", resolve);
    });
    client.connect();
    await connected;
    return {
      get: (node) => promised((done) => client.getData(node, undefined, done)),
      set: (node, data) => promised((done) => client.setData(node, data, -1, done)),
      create: (node, data) => promised((done) => client.create(node, data, done)),
      watch: (node, onEvent) => promised((done) => client.getData(node, onEvent, done)),
      close: () => client.close(),
    };
  },

  async zookeeper(address, folder) {
    const { Promise: Client } = load(folder, "zookeeper") as { Promise: new () => NativeClient };
    const client = new Client();
    const connected = new Promise<void>((resolve) => {
      client.once("connect", resolve);
    });
    client.init({ connect: address, timeout: 30_000, debug_level: 1 });
    await connected;
    return {
      get: (node) => client.get(node, false),
      set: (node, data) => client.set(node, data, -1),
      create: (node, data) => client.create(node, data, 0),
      watch: (node, onEvent) => client.w_get(node, onEvent),
      close: () => client.close(),
    };
  },
};

function load(folder: string, name: string): unknown {
  return createRequire(path.join(folder, "package.json"))(name);
}

function promised(call: (done: Callback) => void): Promise<unknown> {
  return new Promise((resolve, reject) => {
    call((error, result) => {
      if (error === null) resolve(result);
      else reject(error);
    });
  });
}
