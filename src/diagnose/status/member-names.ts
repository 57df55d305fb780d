/** Names members in advice. */
import type { MemberStatus } from "./status-result.ts";

export function nameOf({ id, name }: Pick<MemberStatus, "id" | "name">): string {
  return id === null ? `the server at ${name}` : `server ${id} (${name})`;
}

export function namesOf(members: readonly Pick<MemberStatus, "id" | "name">[]): string {
  return new Intl.ListFormat("en-GB").format(members.map(nameOf));
}
