/** The shell variables that commands of runbooks use. A reader sets them once, then pastes. */
import type { Platform } from "./alert.ts";

export interface Variable {
  readonly name: string;
  readonly place: Platform;
  readonly example: string;
  readonly meaning: string;
}

/** The examples fit `npm start` and `manifests/examples/three.yaml`. */
const rows: readonly (readonly [Platform, name: string, example: string, meaning: string])[] = [
  ["machine", "SERVERS", "127.0.0.1:2181", "client addresses, separated by commas"],
  ["machine", "ADMIN", "127.0.0.1:8080", "the admin address of the member"],
  ["machine", "DATA", "data/default/quickstart/member-1/data", "the dataDir of the member"],
  ["machine", "LOG", "data/default/quickstart/member-1/server.log", "the log of the member"],
  ["machine", "ARCHIVE", "/backups", "the archive"],
  ["machine", "ARCHIVER", "127.0.0.1:8090", "the address of the archiver, from the alert"],
  ["kubernetes", "NS", "default", "the namespace"],
  ["kubernetes", "NAME", "three", "the Ensemble"],
  ["kubernetes", "POD", "three-0", "the pod, from the alert or from the status"],
];

const variables = rows.map(([place, name, example, meaning]) => ({
  name,
  place,
  example,
  meaning,
}));

/** Returns the variables that these commands use. */
export function findVariables(commands: readonly string[]): Variable[] {
  const used = new Set(commands.flatMap((command) => command.match(/\$[A-Z]+/gu) ?? []));
  return variables.filter(({ name }) => used.has(`$${name}`));
}

/** Replaces the variables of a command whose values are known. */
export function fillVariables(
  command: string,
  values: Readonly<Record<string, string | undefined>>,
): string {
  return command.replaceAll(/\$([A-Z]+)/gu, (whole, name: string) => values[name] ?? whole);
}
