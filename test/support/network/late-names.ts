/**
 * A process that is started with `--import` of this file resolves `*.invalid` to loopback once the
 * file in `LATE_NAMES_FILE` exists, and not before.
 */
import dns from "node:dns";
import { existsSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const lookup = dns.lookup as (host: string, ...rest: unknown[]) => unknown;
Object.assign(dns, {
  lookup(host: string, ...rest: unknown[]) {
    if (!host.endsWith(".invalid")) return lookup(host, ...rest);
    if (existsSync(process.env["LATE_NAMES_FILE"] ?? "")) return lookup("127.0.0.1", ...rest);
    const error = Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), { code: "ENOTFOUND" });
    return setImmediate(rest.at(-1) as (error: Error) => void, error);
  },
});
syncBuiltinESMExports();
