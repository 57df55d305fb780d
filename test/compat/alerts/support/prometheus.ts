/** Real Prometheus software for tests. Without it, the tests are skipped with a message. */
import { findMissingTools } from "../../../support/installs/missing-tools.ts";
import { describeUnless } from "../../../support/describe-unless.ts";

/** Like `describe`, but skips the tests on a machine without Prometheus. */
export function describeWithPrometheus(name: string, body: () => void): void {
  const isInstalled = findMissingTools(["prometheus", "promtool"]).length === 0;
  const reason = "needs prometheus and promtool, from Debian's package prometheus";
  describeUnless(isInstalled ? null : reason, name, body);
}

/** The samples of one scrape by series, such as `name{label="value"}`. */
export type Samples = ReadonlyMap<string, number>;

/** Scrapes a target. As in Prometheus, `up` is 0 and the only sample if nobody listens. */
export async function scrape(address: string): Promise<Samples> {
  const response = await fetch(`http://${address}/metrics`, {
    headers: { connection: "close" },
  }).catch(() => null);
  if (response === null) return new Map([["up", 0]]);
  const lines = (await response.text()).matchAll(/^([a-z].*) (\S+)$/gmu);
  return new Map([
    ["up", 1],
    ...Array.from(lines, ([, key, value]) => [key!, Number(value)] as const),
  ]);
}
