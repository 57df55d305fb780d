/** A team of a `World`: its namespace, its claim `app` on the ensemble `zk`, and its Secret. */
import type { TenantStatus } from "../../../../src/operator/api/tenant-schema.ts";
import type { Json, Stored } from "../../../kube/support/fake-api-server.ts";
import type { World } from "./world.ts";

const DEFAULTS = {
  ensemble: { namespace: "default", name: "zk" },
  passwordGeneration: 1,
  overlapSeconds: 604_800,
};

export function grantOf(namespace: string, more: Json = {}): Json {
  return { namespace, name: "app", path: `/${namespace}`, ...more };
}

export function textsOf(secret: Stored | undefined): Record<string, string> {
  const data = (secret?.["data"] ?? {}) as Record<string, string>;
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]));
}

export class Team {
  readonly #world: World;
  readonly #namespace: string;

  constructor(world: World, namespace: string) {
    this.#world = world;
    this.#namespace = namespace;
  }

  get object(): Stored | undefined {
    return this.#world.server.get("ensembletenants", "app", this.#namespace);
  }

  get status(): TenantStatus {
    return this.object?.["status"] ?? {};
  }

  get message(): string {
    return this.status.conditions?.[0]?.message ?? "";
  }

  get secret(): Stored | undefined {
    return this.#world.server.get("secrets", "app-ensemble", this.#namespace);
  }

  /** The published password; empty if there is none. */
  get password(): string {
    return textsOf(this.secret)["password"] ?? "";
  }

  /** Creates the claim, or changes these fields of its spec. */
  claim(fields: Json = {}): void {
    const metadata = { name: "app", namespace: this.#namespace };
    const held = this.object ?? { apiVersion: "ensemble.dev/v1", kind: "EnsembleTenant", metadata };
    const spec = { ...DEFAULTS, ...(this.object?.["spec"] as Json | undefined), ...fields };
    this.#world.server.create("ensembletenants", { ...held, spec });
  }

  /** Creates or changes a Secret of the team's own. */
  putSecret(name: string, password: string, isLabelled = true): void {
    const fields = { kind: "Secret", data: { password: btoa(password) } };
    const labels = isLabelled ? { "ensemble.dev/tenant-password": "true" } : {};
    const metadata = { name, namespace: this.#namespace, labels };
    this.#world.server.create("secrets", { ...fields, metadata });
  }

  /** Whether all serving members accept a password. */
  works(password = this.password): boolean {
    return this.#world.members().accept(`${this.#namespace}.app`, password);
  }

  /** Waits for a phase that is about the latest spec. */
  when(phase: string): Promise<void> {
    const isSo = (): boolean =>
      this.status.phase === phase &&
      this.status.observedGeneration === this.object?.metadata["generation"];
    return this.#world.until(isSo, `${this.#namespace} is ${phase}`);
  }
}
