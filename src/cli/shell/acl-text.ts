/**
 * Parses and formats access control lists as zkCli does. The input is `scheme:id:perms`, with
 * commas between several entries. The perms are letters of `cdrwa`, and the id may contain colons
 * (`digest:user:hash:rw`). The output has two lines per entry: `'scheme,'id` and `: perms`.
 */
import { EnsembleError } from "../../base/index.ts";
import { formatPerms, permLetters, type Acl } from "../../wire/index.ts";
import type { ShellContext } from "./shell-context.ts";

/**
 * Parses an access control list. Passes each wrong entry or letter to `tolerate`, and leaves it out
 * if `tolerate` returns: the list then grants less than was written, never more.
 */
export function parseAcl(text: string, tolerate: ShellContext["tolerate"]): Acl[] {
  const reportInvalid = (part: string, problem: string): void => {
    const message = `Cannot read access control list: ${problem}`;
    tolerate(new EnsembleError("usage", message), `${part} of the ACL is ignored: ${problem}`);
  };
  const acl: Acl[] = [];
  for (const entry of text.replace(/(?<!,),+$/u, "").split(",")) {
    const schemeEnd = entry.indexOf(":");
    const idEnd = entry.lastIndexOf(":");
    if (schemeEnd === idEnd) {
      reportInvalid("An entry", `'${entry}': expected 'scheme:id:perms' with perms out of 'cdrwa'`);
      continue;
    }
    let perms = 0;
    for (const letter of entry.slice(idEnd + 1)) {
      const bit = permLetters.find(([name]) => name === letter)?.[1];
      if (bit === undefined)
        reportInvalid("A letter", `'${entry}': '${letter}' is not one of 'cdrwa'`);
      else perms |= bit;
    }
    const id = { scheme: entry.slice(0, schemeEnd), id: entry.slice(schemeEnd + 1, idEnd) };
    acl.push({ perms, id });
  }
  return acl;
}

export function isAcl(text: string): boolean {
  let mistakes = 0;
  parseAcl(text, () => (mistakes += 1));
  return mistakes === 0;
}

/** An entry of an access control list, with its permissions as letters. */
export interface AclEntry {
  readonly scheme: string;
  readonly id: string;
  readonly perms: string;
}

export function describeAcl(acl: readonly Acl[]): AclEntry[] {
  return acl.map(({ perms, id: { scheme, id } }) => ({ scheme, id, perms: formatPerms(perms) }));
}

/** Returns the lines of an access control list. */
export function formatAcl(acl: readonly AclEntry[]): string[] {
  return acl.flatMap(({ scheme, id, perms }) => [`'${scheme},'${id}`, `: ${perms}`]);
}
