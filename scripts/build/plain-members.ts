/**
 * Turns the private members of the server's request path into ordinary properties: `#next` of the
 * class `Fifo` becomes `next$Fifo`. V8 makes private members cheap only in its last compiler, which
 * code that runs once per batch or per connection reaches late, or never.
 *
 * The compiler has checked the privacy by then. But ordinary fields are enumerable. So the folders
 * for clients' logins, TLS and encryption are not listed, a field that is named as a secret stays
 * private, and the library, whose objects users print, is left as it is.
 */
import { relative } from "node:path";
import type { Plugin } from "rolldown";
import { Visitor, parseSync, type ESTree } from "rolldown/utils";
import { ROOT, withSlashes } from "./module-ids.ts";

const REQUEST_PATH = [
  "base",
  "server/accounts",
  "server/clients",
  "server/limits",
  "server/memory",
  "server/metrics",
  "server/net",
  "server/peers",
  "server/replica",
  "server/requests",
  "server/sessions",
  "server/traffic",
  "storage/log",
  "tree",
  "wire",
  "zab",
];

const SECRET = /secret|token$|password/iu;

export const plainMembers: Plugin = {
  name: "plain-members",
  transform(code, id) {
    const file = withSlashes(relative(ROOT, id));
    const isListed = REQUEST_PATH.some((folder) => file.startsWith(`src/${folder}/`));
    return isListed ? withPlainMembers(file, code) : null;
  },
};

/** The name of the class keeps a member apart from its namesake in a subclass. */
export function withPlainMembers(file: string, code: string): string {
  const classes: ESTree.Class[] = [];
  const pieces: string[] = [];
  let copied = 0;
  const enter = (node: ESTree.Class): void => void classes.push(node);
  const leave = (): void => void classes.pop();
  new Visitor({
    ClassDeclaration: enter,
    "ClassDeclaration:exit": leave,
    ClassExpression: enter,
    "ClassExpression:exit": leave,
    PrivateIdentifier({ name, start, end }) {
      const owner = classes.findLast((one) => declares(one, name))?.id?.name;
      if (owner === undefined || SECRET.test(name)) return;
      pieces.push(code.slice(copied, start), `${name}$${owner}`);
      copied = end;
    },
    BinaryExpression({ left }) {
      if (left.type !== "PrivateIdentifier") return;
      throw new Error(`Expected instanceof instead of "#${left.name} in": ${file}`);
    },
  }).visit(parseSync(file, code).program);
  return [...pieces, code.slice(copied)].join("");
}

function declares({ body }: ESTree.Class, name: string): boolean {
  return body.body.some(
    (member) =>
      "key" in member && member.key.type === "PrivateIdentifier" && member.key.name === name,
  );
}
