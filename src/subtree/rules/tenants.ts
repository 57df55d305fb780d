/**
 * The tenants of a target, whose servers replace ACLs and enforce quotas. A server reports them on
 * its client port, as it does for `ensemble status`. Those that it hides show in the stored ACLs.
 */
import { askServer, type TenantReport } from "../../admin/index.ts";
import { parseConnectString, tlsOf, type EnsembleClient } from "../../client/index.ts";
import { orNull } from "../../recipes/index.ts";
import { SubtreeIndex, correctedAcl } from "../../tree/index.ts";
import { PROTECTION_PROBE, Perms, isInSubtree, isSameAcl } from "../../wire/index.ts";
import { joinPath, parentPath, type Acl } from "../../wire/index.ts";
import { retryRead } from "../read-subtree.ts";
import { overlap } from "../subtree-format.ts";
import { isProtected } from "./protection.ts";

const REPORT_TIMEOUT_MS = 10_000;
/** Ends the path of a tenant whose name is hidden. */
const HIDDEN = "/*";

type Tenant = Parameters<typeof correctedAcl>[0] & { readonly report?: TenantReport };

export class Tenants {
  readonly #client: EnsembleClient;
  /** By the servers' paths. */
  readonly #byPath = new SubtreeIndex<Tenant>();
  readonly #limitedPaths: string[] = [];
  /** Whether the subtree may belong to a tenant whose quota is not known. */
  hasUnreported = false;
  /** Whether only superusers may change "/" and its list of children, whatever its ACL says. */
  isRootClosed = false;

  private constructor(client: EnsembleClient) {
    this.#client = client;
  }

  static async of(client: EnsembleClient, root: string): Promise<Tenants> {
    const tenants = new Tenants(client);
    const [server] = client.server === null ? [] : parseConnectString(client.server).servers;
    const options = { tls: tlsOf(client), timeoutMs: REPORT_TIMEOUT_MS };
    const answer = server && (await askServer(server, options));
    tenants.hasUnreported = answer?.ok !== true;
    tenants.isRootClosed = answer?.ok === true && answer.value.isRootClosed;
    let mayHide = false;
    for (const report of answer?.ok === true ? answer.value.tenants : []) {
      const { name, path, state } = report;
      const acl = report.acl === "Open" ? "Open" : "Enforced";
      if (state === "PathTaken") continue;
      if (!path.endsWith(HIDDEN)) {
        tenants.#byPath.set(path, { name, path, acl, adopt: false, report });
        if ((report.limits.znodes ?? report.limits.bytes) !== null)
          tenants.#limitedPaths.push(path);
      } else {
        tenants.hasUnreported = true;
        mayHide ||= acl === "Enforced" && isInSubtree(serverPathOf(client, root), parentPath(path));
      }
    }
    if (mayHide) await tenants.#findHidden(root);
    return tenants;
  }

  /** Returns the ACL that the servers store in the place of `asked`; null if they keep it. */
  imposedAcl(path: string, asked: readonly Acl[]): readonly Acl[] | null {
    const tenant = this.#at(path);
    return tenant ? correctedAcl(tenant, asked, this.#isRootOf(tenant, path)) : null;
  }

  /** Whether a tenant at, above or below a path is known to have a quota. */
  hasQuota(path: string): boolean {
    return this.#limitedPaths.some((top) => overlap(top, serverPathOf(this.#client, path)));
  }

  reportAt(path: string): TenantReport | undefined {
    return this.#at(path)?.report;
  }

  /** Notes the tenant that explains why the servers have replaced an ACL. False if none does. */
  async learn(path: string, asked: readonly Acl[], stored: readonly Acl[]): Promise<boolean> {
    const isExplained = (): boolean => isSameAcl(this.imposedAcl(path, asked) ?? asked, stored);
    if (isExplained()) return true;
    // Only the root of an open tenant gets further entries.
    const name = stored.findLast(({ id }) => id.scheme === "sasl")?.id.id;
    if (isTenantsAcl(stored)) await this.#addEnforced(path, stored);
    else if (name !== undefined) this.#add(path, name, "Open");
    return isExplained();
  }

  /** All of an enforced tenant's subtree is protected, and has its ACL. */
  async #findHidden(root: string): Promise<void> {
    for (const path of [root, parentPath(root)]) {
      const acl = await this.#aclAt(path);
      if (acl === null) continue;
      if (
        isTenantsAcl(acl) &&
        (await isProtected(this.#client, joinPath(path, PROTECTION_PROBE)))
      ) {
        await this.#addEnforced(path, acl);
      }
      return;
    }
  }

  async #addEnforced(path: string, acl: readonly Acl[]): Promise<void> {
    let top = path;
    while (top !== "/" && isSameAcl((await this.#aclAt(parentPath(top))) ?? [], acl)) {
      top = parentPath(top);
    }
    this.#add(top, acl[0]!.id.id, "Enforced");
  }

  #add(clientPath: string, name: string, acl: Tenant["acl"]): void {
    const path = serverPathOf(this.#client, clientPath);
    this.#byPath.set(path, { name, path, acl, adopt: false });
  }

  async #aclAt(path: string): Promise<readonly Acl[] | null> {
    const read = retryRead(() => this.#client.getAcl(path));
    return (await orNull(read, "noNode", "noAuth"))?.acl ?? null;
  }

  #at(path: string): Tenant | undefined {
    if (this.#byPath.isEmpty) return undefined;
    return this.#byPath.above(serverPathOf(this.#client, path))[0];
  }

  #isRootOf(tenant: Tenant, path: string): boolean {
    return tenant.path === serverPathOf(this.#client, path);
  }
}

/** Returns the path that the servers have for a client's path. */
export function serverPathOf({ chroot }: EnsembleClient, path: string): string {
  return path === "/" ? chroot || "/" : chroot + path;
}

function isTenantsAcl([first, ...rest]: readonly Acl[]): boolean {
  return rest.length === 0 && first?.id.scheme === "sasl" && first.perms === Perms.all;
}
