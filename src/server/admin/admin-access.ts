/**
 * Decides whether a caller may run an admin command. For a privileged one, the identity in the
 * `Authorization` header needs every single permission on the root (CVE-2025-58457).
 */
import type { Id } from "../../wire/index.ts";
import { FeedAccess } from "../feeds/feed-access.ts";
import { isIdentity } from "../auth/index.ts";
import { logIn, type Caller } from "./admin-logins.ts";
import { rightsOf } from "./caller-of.ts";
import { hasEveryPermission, type CallerRights } from "./caller-rights.ts";
import { needsLogin, type CommandAccess } from "./command-access.ts";
import type { ServerFacts } from "./server-facts.ts";

export interface Verdict {
  readonly rights: CallerRights;
  /** The identities that the audit log may name. */
  readonly authInfo: readonly Id[];
  /** Absent when the caller is allowed. */
  readonly refusal?: Refusal;
}

export interface Refusal {
  readonly statusCode: number;
  /** In ZooKeeper's words. */
  readonly error: string;
  readonly reason?: string;
}

const NOT_ADMITTED = "the client port requires another login or a client certificate";
const NOT_SUPER = "this needs a superuser";
const NOT_NAMED =
  "with closed znodes, and on a managed member, this needs a superuser or WRITE on " +
  "/zookeeper/config";

function forbid(reason?: string): Refusal {
  return { statusCode: 403, error: "Not authorized", ...(reason !== undefined && { reason }) };
}

export async function evaluateCaller(
  facts: ServerFacts,
  caller: Caller,
  access: CommandAccess,
): Promise<Verdict> {
  const { authorization, remoteAddress } = caller;
  const mayLogIn = access !== "public" && facts.parts !== undefined;
  const login = mayLogIn && authorization !== undefined ? await logIn(facts, caller) : [];
  // On the client port, a certificate counts beside any other login.
  const hasCertificate = mayLogIn && caller.certificate !== null;
  const shown = hasCertificate ? await logIn(facts, { ...caller, authorization: "x509" }) : [];
  const proved = [login, shown].flatMap((ids) => (typeof ids === "string" ? [] : ids));
  const rights = rightsOf(facts, remoteAddress, proved);
  const anonymous = { rights, authInfo: [] };
  const isChecked = needsLogin(access) || (access === "listing" && authorization !== undefined);
  if (!isChecked) {
    // As in ZooKeeper, these ignore a wrong login. But an answer shows whether a password is right.
    if (typeof login === "string" && authorization?.startsWith("sasl ") === true) {
      facts.tls.audit.loginRefused("admin", { remoteAddress }, { scheme: "sasl", reason: login });
    }
    if (access !== "reset" || rights.isAdministrator) return anonymous;
    return { ...anonymous, refusal: forbid(explain(facts, rights)) };
  }
  if (authorization === undefined) {
    const error = "Auth info is missing for the command";
    return { ...anonymous, refusal: { statusCode: 401, error } };
  }
  if (typeof login === "string") {
    return {
      ...anonymous,
      refusal: { statusCode: 401, error: "Not authenticated", reason: login },
    };
  }
  // Credentials without a colon may be a password alone.
  const authInfo = /^digest [^:]*$/u.test(authorization) ? [] : login.filter(isIdentity);
  const refusal = ownsRoot(facts, login) ? findRefusal(facts, rights, access) : forbid();
  return { rights, authInfo, ...(refusal && { refusal }) };
}

function ownsRoot({ tree, config }: ServerFacts, ids: readonly Id[]): boolean {
  const root = tree.getNode("/");
  return config.skipAcl || (root !== undefined && hasEveryPermission(tree.aclOf(root), ids));
}

function findRefusal(
  facts: ServerFacts,
  rights: CallerRights,
  access: CommandAccess,
): Refusal | undefined {
  if (rights.isSuper) return undefined;
  if (access === "superuser") return forbid(NOT_SUPER);
  const { config, tree } = facts;
  if (access === "data" && rights.isAdmitted && config.auth.tenancy === undefined) {
    const problem = new FeedAccess(rights.ids, config.skipAcl).treeProblem(tree);
    return problem === undefined ? undefined : forbid(problem);
  }
  return rights.isAdministrator ? undefined : forbid(explain(facts, rights));
}

function explain({ config }: ServerFacts, rights: CallerRights): string {
  if (!rights.isAdmitted) return NOT_ADMITTED;
  return config.auth.tenancy === undefined ? NOT_NAMED : NOT_SUPER;
}
