/** A process that is started with `--import` of this file resolves `*.invalid` to loopback. */
import dns from "node:dns";
import { syncBuiltinESMExports } from "node:module";

for (const resolver of [dns, dns.promises]) {
  const lookup = resolver.lookup as (host: string, ...rest: unknown[]) => unknown;
  Object.assign(resolver, {
    lookup: (host: string, ...rest: unknown[]) =>
      lookup(host.endsWith(".invalid") ? "127.0.0.1" : host, ...rest),
  });
}
syncBuiltinESMExports();
