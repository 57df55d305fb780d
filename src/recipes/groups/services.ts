/**
 * Service discovery: programs register under the name of a service, and others find them. The nodes
 * are those of Curator's `ServiceDiscovery`, so both find each other's instances.
 */
import { ZkError, checkArgument, is } from "../../client/index.ts";
import type { EnsembleClient, RequestOptions } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { BadNodes } from "../bad-nodes.ts";
import { followTree } from "../cache/follow-tree.ts";
import { TreeCache } from "../cache/tree-cache.ts";
import { checkClientAndPath, signalOf } from "../checks.ts";
import { KeptNode } from "../kept-node.ts";
import { catchUp, childrenOf } from "../nodes.ts";
import { inAnySession, requestOptions, unlessAborted, withRetry } from "../retry.ts";
import {
  changeInstance,
  decodeInstance,
  encodeInstance,
  instanceRules,
} from "./service-instance.ts";
import type { NewServiceInstance, ServiceInstance } from "./service-instance.ts";
import { ServicePool, inOrder } from "./service-pool.ts";

/** A registered instance. */
export class ServiceRegistration implements AsyncDisposable {
  readonly #client: EnsembleClient;
  readonly #node: KeptNode;
  /** What the ensemble has. */
  #instance: ServiceInstance;
  /** Changes that are not written yet, oldest first. */
  readonly #pending: Partial<NewServiceInstance>[] = [];
  readonly #removed = new AbortController();
  #writing: Promise<unknown> = Promise.resolve();

  constructor(client: EnsembleClient, node: KeptNode, instance: ServiceInstance) {
    this.#client = client;
    this.#node = node;
    this.#instance = instance;
  }

  /** The instance with all changes that were not refused. */
  get instance(): ServiceInstance {
    return this.#pending.reduce(changeInstance, this.#instance);
  }

  /** Why the instance has not come back after a lost session, as `KeptNode.problem`. */
  get problem(): unknown {
    return this.#node.problem;
  }

  /**
   * Changes what others see; resolves when the ensemble has it. Throws as `KeptNode.update` does.
   */
  async update(
    changes: Omit<Partial<NewServiceInstance>, "id">,
    options: RequestOptions = {},
  ): Promise<void> {
    const { id } = this.#instance;
    const rules = { ...instanceRules, id: is.where(`"${id}"`, (value) => value === id) };
    checkArgument("update the instance", "changes", changes, is.fields(rules));
    const signal = signalOf("update the instance", options);
    signal?.throwIfAborted();
    const own = { ...changes };
    this.#pending.push(own);
    // Serialised, so that an update never includes an earlier one that is then rejected.
    const writing = this.#writing.then(async () => {
      try {
        const enabled = own.enabled ?? (await this.#readEnabled());
        const changed = changeInstance(this.#instance, { ...own, enabled });
        await this.#node.update(encodeInstance(changed));
        this.#instance = changed;
      } finally {
        this.#pending.shift();
      }
    });
    this.#writing = writing.catch(() => undefined);
    await unlessAborted(signal, writing);
  }

  /** An operator may have disabled the instance, or enabled it again. */
  async #readEnabled(): Promise<boolean> {
    const client = this.#client;
    const { signal } = this.#removed;
    const read = () => client.getData(this.#node.path, { signal });
    const found = await withRetry(signal, read).catch(() => null);
    const isOwn = found?.stat.ephemeralOwner === client.sessionId;
    return ((isOwn ? decodeInstance(found.data) : null) ?? this.#instance).enabled;
  }

  /** Ends the registration, as `KeptNode.remove` does. Never rejects. */
  remove(): Promise<void> {
    this.#removed.abort();
    return this.#node.remove();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.remove();
  }
}

/** The services below one path. */
export class Services {
  readonly path: string;
  readonly #client: EnsembleClient;
  readonly #bad: BadNodes;

  constructor(client: EnsembleClient, path: string) {
    checkClientAndPath("make Services", client, path);
    this.#bad = new BadNodes(client, "list the instance");
    this.#client = client;
    this.path = path;
  }

  /**
   * Registers an instance until `remove` is called. It is registered again after session loss.
   * Waits while another session has an instance with this id.
   *
   * @throws the signal's reason; nothing is left behind then.
   */
  async register(
    name: string,
    instance: NewServiceInstance,
    options: RequestOptions = {},
  ): Promise<ServiceRegistration> {
    const folder = this.#folderOf(name);
    const isInstance = is.fields<ServiceInstance>(instanceRules, ["address"]);
    checkArgument("register an instance", "instance", instance, isInstance);
    const { id = crypto.randomUUID(), address } = instance;
    const defaults = { port: null, sslPort: null, payload: null, enabled: true };
    const known = { name, id, address, registrationTimeUTC: Date.now() };
    const registered = changeInstance({ ...known, ...defaults }, instance);
    const path = joinPath(folder, id);
    const data = encodeInstance(registered);
    const node = await KeptNode.create(this.#client, path, data, options);
    return new ServiceRegistration(this.#client, node, registered);
  }

  /** Returns the names of all services that have had an instance, sorted. */
  async names(options: RequestOptions = {}): Promise<string[]> {
    const signal = signalOf("list the services", options);
    await catchUp(this.#client, signal);
    const list = () => childrenOf(this.#client, this.path, requestOptions(signal));
    return (await inAnySession(this.#client, signal, list)).sort();
  }

  /**
   * Returns the instances of a service, in the order of their ids. A node that cannot be read, or
   * is no instance, is left out, and goes to the client's `onError`.
   */
  async list(name: string, options: RequestOptions = {}): Promise<ServiceInstance[]> {
    const folder = this.#folderOf(name);
    const nodes = await this.#bad.readChildren(folder, signalOf("list the instances", options));
    return inOrder([...nodes].map(([id, { data }]) => this.#decode(joinPath(folder, id), data)));
  }

  /**
   * Iterates over the lists of a service's instances: the present one, and again after each change.
   *
   * @throws ZkError `unimplemented` when the server is older than ZooKeeper 3.6.
   */
  watch(
    name: string,
    options: RequestOptions = {},
  ): AsyncGenerator<readonly ServiceInstance[], void, undefined> {
    return followTree(this.#client, this.#folderOf(name), options, (cache) => {
      const pool = new ServicePool(cache, this.#decode);
      return () => pool.instances;
    });
  }

  /**
   * Keeps the instances of a service in memory, to pick one for each request.
   *
   * @throws ZkError `unimplemented` when the server is older than ZooKeeper 3.6.
   */
  async pool(name: string, options: RequestOptions = {}): Promise<ServicePool> {
    const cache = await TreeCache.open(this.#client, this.#folderOf(name), options);
    return new ServicePool(cache, this.#decode);
  }

  #folderOf(name: string): string {
    checkArgument("use the service", "name", name, is.name);
    return joinPath(this.path, name);
  }

  readonly #decode = (path: string, data: Buffer | null): ServiceInstance | null => {
    const instance = decodeInstance(data);
    if (instance !== null) {
      this.#bad.problems.delete(path);
      return instance;
    }
    const reason = "its data is not a service instance";
    this.#bad.add(path, ZkError.because("marshallingError", "decode", { path, reason }));
    return null;
  };
}
