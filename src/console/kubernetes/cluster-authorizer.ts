/**
 * Delegates authentication and authorization for the chart's console to the API server. A caller
 * who may not get an Ensemble receives the same response whether or not it exists.
 */
import { EnsembleError, type Clock } from "../../base/index.ts";
import { nameOf, type KubeObject } from "../../kube/index.ts";
import { attempt, type Cluster } from "../../kube/user/index.ts";
import { ENSEMBLE } from "../../operator/index.ts";
import { targetOf, type ClusterEnsemble } from "../../operator/inspect/index.ts";
import type { Caller, EnsembleList } from "../api/session.ts";
import { ConsoleError } from "../console-error.ts";
import type { EnsembleContext } from "../ensemble-context.ts";
import type { Authorization, Authorizer } from "../authorizer.ts";
import { findBackups } from "./cluster-backups.ts";
import { createClusterContext, withConsoleErrors } from "./cluster-context.ts";
import { summarise } from "./ensemble-summary.ts";
import {
  findMissingPermissions,
  findUser,
  accessCheckFor,
  type AccessCheck,
} from "./permissions.ts";
import { TimedCache } from "./timed-cache.ts";
import { insideCluster } from "./transports.ts";

export interface ClusterAuthorizerOptions {
  /** With the permissions of the console's ServiceAccount. */
  readonly cluster: Cluster;
  /** Empty for all. */
  readonly namespaces: readonly string[];
  /** The permissions that are disabled for all users. */
  readonly lacks: Caller["lacks"];
  readonly clock: Clock;
}

/** A context shares its answers. Those that need the operator's password are only for editors. */
interface Contexts {
  readonly uid: string;
  readonly ofEditors: EnsembleContext;
  readonly ofOthers: EnsembleContext;
}

/** A user's connections to the API server are reused for this time. */
const CONNECTION_MS = 300_000;
const REVIEW_CONCURRENCY = 16;

export class ClusterAuthorizer implements Authorizer {
  readonly hint =
    "Run 'kubectl ensemble console', or paste a Kubernetes token, such as one from " +
    "'kubectl create token'.";
  readonly #options: ClusterAuthorizerOptions;
  readonly #users: TimedCache<{ readonly name: string; readonly may: AccessCheck }>;
  readonly #clusters: TimedCache<Cluster>;
  readonly #targets: TimedCache<ClusterEnsemble>;
  readonly #contexts = new Map<string, Contexts>();

  constructor(options: ClusterAuthorizerOptions) {
    this.#options = options;
    this.#users = new TimedCache(options.clock);
    this.#clusters = new TimedCache(options.clock, CONNECTION_MS);
    this.#targets = new TimedCache(options.clock);
  }

  readonly check = async (token: string): Promise<void> => {
    await this.#identify(token);
  };

  async admit(token: string, key: string | null): Promise<Authorization> {
    const { cluster, clock } = this.#options;
    const user = await this.#identify(token);
    if (key === null) throw new ConsoleError("notFound", "The URL does not specify an ensemble");
    const { namespace = "", name } = nameOf(key);
    const lacks = await findMissingPermissions(user.may, { namespace, name });
    if (lacks.look !== undefined) throw new ConsoleError("notAllowed", lacks.look);
    const read = () => this.#targets.get(key, () => this.#read(namespace, name));
    const target = await read();
    const contexts = this.#contexts.get(key) ?? this.#addEnsemble(key, target, read);
    return {
      caller: { name: user.name, lacks: { ...lacks, ...this.#options.lacks } },
      ensemble: lacks.edit === undefined ? contexts.ofEditors : contexts.ofOthers,
      // Backups use the caller's token, so the console needs no permission for them.
      findBackups: async () => {
        const own = await this.#clusters.get(token, async () => cluster.as(token));
        return withConsoleErrors(
          findBackups({ ...target, cluster: own.in(namespace) }, user.may, clock),
        );
      },
    };
  }

  async list(token: string): Promise<EnsembleList> {
    const { name: user, may } = await this.#identify(token);
    const all = await withConsoleErrors(this.#listAll());
    const mayGetAll = await may({ verb: "get", type: ENSEMBLE });
    const shown: KubeObject[] = [];
    for (let start = 0; start < all.length; start += REVIEW_CONCURRENCY) {
      const some = all.slice(start, start + REVIEW_CONCURRENCY);
      const answers = await Promise.all(
        some.map(async ({ metadata: { namespace = "", name } }) => {
          return mayGetAll || may({ namespace, name, type: ENSEMBLE, verb: "get" });
        }),
      );
      shown.push(...some.filter((_, index) => answers[index]));
    }
    return { user, ensembles: shown.map(summarise) };
  }

  /** Closes the sessions of all ensembles. */
  async release(): Promise<void> {
    const all = [...this.#contexts.values()].flatMap((one) => [one.ofEditors, one.ofOthers]);
    await Promise.all(all.map((ensemble) => ensemble.release()));
  }

  #identify(token: string): Promise<{ readonly name: string; readonly may: AccessCheck }> {
    const { cluster } = this.#options;
    return this.#users.get(token, async () => {
      const user = await withConsoleErrors(findUser(cluster, token));
      if (user === null) {
        throw new ConsoleError("notLoggedIn", "Kubernetes rejected this token");
      }
      // Cached access reviews expire with the cached user.
      const answers = new TimedCache<boolean>(this.#options.clock);
      const ask = accessCheckFor(cluster, user);
      const may: AccessCheck = (action) =>
        answers.get(JSON.stringify(action), () => withConsoleErrors(ask(action)));
      return { name: user.username, may };
    });
  }

  async #listAll(): Promise<readonly KubeObject[]> {
    const { cluster, namespaces } = this.#options;
    if (namespaces.length === 0) return cluster.listAll(ENSEMBLE);
    const lists = namespaces.toSorted().map(async (namespace) => {
      const listed = await attempt(cluster.in(namespace).list(ENSEMBLE));
      if (!(listed instanceof EnsembleError)) return listed;
      // The console's Role has gone with its namespace.
      if (listed.code === "notAllowed") return [];
      throw listed;
    });
    return (await Promise.all(lists)).flat();
  }

  /** Also drops the context of an Ensemble that is gone, or that was created again. */
  async #read(namespace: string, name: string): Promise<ClusterEnsemble> {
    const { namespaces } = this.#options;
    if (namespaces.length > 0 && !namespaces.includes(namespace)) {
      throw new ConsoleError("notFound", `This console does not cover the namespace ${namespace}`);
    }
    const cluster = this.#options.cluster.in(namespace);
    const object = await withConsoleErrors(cluster.get(ENSEMBLE, name).catch(nullIfAbsent));
    const key = `${namespace}/${name}`;
    if (this.#contexts.get(key)?.uid !== object?.metadata.uid) this.#contexts.delete(key);
    if (object !== null) return targetOf(cluster, name, object);
    throw new ConsoleError("notFound", `The namespace ${namespace} has no Ensemble '${name}'`);
  }

  #addEnsemble(
    key: string,
    target: ClusterEnsemble,
    read: () => Promise<ClusterEnsemble>,
  ): Contexts {
    const create = (mayAdminister: boolean): EnsembleContext =>
      createClusterContext(target, insideCluster(read), this.#options.clock, mayAdminister);
    const { object } = target;
    const uid = object instanceof EnsembleError ? "" : object.metadata.uid;
    const contexts = { uid, ofEditors: create(true), ofOthers: create(false) };
    this.#contexts.set(key, contexts);
    return contexts;
  }
}

function nullIfAbsent(error: unknown): null {
  if (error instanceof EnsembleError && error.code === "noNode") return null;
  throw error;
}
