/** The operator's credentials for members: a password, of which members know the hash. */
import { createHash } from "node:crypto";
import { hashText } from "../../base/index.ts";
import { OPERATOR_USER } from "../desired/identity.ts";
import type { EnsembleIdentity } from "../desired/member-config.ts";
import type { ObservedReport } from "../plan/ensemble-observed.ts";

export interface OperatorPasswords {
  /** The one that pods and people get. */
  readonly published: string;
  /** The next or the previous one, during a rotation. */
  readonly second: string | undefined;
  /** The salt of the hashes in pod templates: the first password, or a random text in a clone. */
  readonly first: string;
}

/** Returns user and password in the form of the digest scheme. */
export function operatorCredentials(password: string): string {
  return `${OPERATOR_USER}:${password}`;
}

/** Returns the hash that members have to know: the value of `ensemble.operatorDigest`. */
export function operatorDigest(password: string): string {
  const hash = createHash("sha256").update(operatorCredentials(password), "utf8");
  return `${OPERATOR_USER}:${hash.digest("base64")}`;
}

export function identityOf(ensembleUid: string, passwords: OperatorPasswords): EnsembleIdentity {
  const { published, second, first } = passwords;
  return {
    ensembleUid,
    operatorDigest: operatorDigest(published),
    secondDigest: second && operatorDigest(second),
    firstDigest: operatorDigest(first),
  };
}

/** Returns whether a member accepts a password; undefined if it does not say. */
export function accepts(report: ObservedReport | null, password: string): boolean | undefined {
  return report?.settings?.operatorDigests?.includes(hashText(operatorDigest(password)));
}

/** A member that was cut off during a rotation may know only the previous password. */
export function choosePassword(
  { published, second }: OperatorPasswords,
  reports: readonly ObservedReport[],
): string {
  const works = (password: string) => reports.every((one) => accepts(one, password) !== false);
  return second === undefined || works(published) || !works(second) ? published : second;
}
