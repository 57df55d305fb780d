/** The shell variables that commands of runbooks use. A reader sets them once, then pastes. */
import type { Platform } from "./alert.ts";

export interface Variable {
  readonly name: string;
  readonly place: Platform;
  readonly example: string;
  readonly meaning: string;
}

/** The examples fit the files in `manifests/`. */
const rows: readonly (readonly [Platform, name: string, example: string, meaning: string])[] = [
  ["machine", "SERVERS", "127.0.0.1:2181", "comma-separated client addresses"],
  ["machine", "ACCESS", '""', "TLS and login options, such as --tls-ca ca.pem"],
  ["machine", "ADMIN", "http://127.0.0.1:8080", "the member's admin URL"],
  ["machine", "CURL", '""', "options for HTTPS, such as --cacert ca.pem --cert me.pem"],
  ["machine", "DATA", "/var/lib/zookeeper", "the member's dataDir; repeat for its dataLogDir"],
  ["up", "MEMBER", "data/default/quickstart/member-1", "the member's directory"],
  ["compose", "SERVICE", "zk1", "the member, or a running one for exec"],
  ["machine", "ARCHIVE", "/backups", "the archive"],
  ["machine", "ARCHIVER", "127.0.0.1:8090", "the archiver's address, from the alert"],
  ["kubernetes", "NS", "default", "the namespace"],
  ["kubernetes", "NAME", "three", "the Ensemble"],
  ["kubernetes", "POD", "three-0", "the pod, from the alert or status"],
];

/** Returns the variables that these commands use. */
export function findVariables(commands: readonly string[]): Variable[] {
  const used = new Set(commands.flatMap((command) => command.match(/\$[A-Z]+/gu) ?? []));
  return rows
    .filter(([, name]) => used.has(`$${name}`))
    .map(([place, name, example, meaning]) => ({ name, place, example, meaning }));
}

/** Replaces the variables of a command whose values are known. */
export function fillVariables(
  command: string,
  values: Readonly<Record<string, string | undefined>>,
): string {
  return command.replaceAll(/\$([A-Z]+)/gu, (whole, name: string) => values[name] ?? whole);
}
