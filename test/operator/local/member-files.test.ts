import { describe, expect, test } from "vitest";
import { withMetrics } from "../../../src/operator/member-settings.ts";
import {
  localServerLine,
  memberPaths,
  renderLocalSettings,
  servesMetrics,
} from "../../../src/operator/local/member-files.ts";
import { operatorDigest } from "../../../src/operator/index.ts";
import { parseServerConfig } from "../../../src/config/index.ts";

const PORTS = [1, 2, 3].map((id) => ({
  id,
  clientPort: 2180 + id,
  quorumPort: 2887 + id,
  electionPort: 3887 + id,
  adminPort: 8079 + id,
  metricsPort: 6999 + id,
}));

function identityOf(adminPort: number, metricsPort: number) {
  return { adminPort, metricsPort, ensembleUid: "e-1", operatorDigest: operatorDigest("x") };
}

function render(config: Record<string, string>, folder = "/e") {
  const paths = memberPaths(folder, 2);
  const identity = identityOf(8081, 7001);
  const settings = renderLocalSettings(paths, config, identity);
  const lines = PORTS.map((ports) => localServerLine(ports, "participant"));
  const text = [settings, ...lines].join("\n");
  return parseServerConfig(text, "zoo.cfg", (file) => (file.endsWith("/myid") ? "2\n" : null), {
    isOwnFile: true,
  });
}

describe("renderLocalSettings()", () => {
  test("makes a valid configuration of a quorum member, together with the server lines", () => {
    const config = render({ tickTime: "500", "zookeeper.snapCount": "77" });
    expect(config).toMatchObject({
      dataDir: "/e/member-2/data",
      myId: 2n,
      replicated: true,
      clientPort: 2182,
      clientPortAddress: "127.0.0.1",
      tickTimeMs: 500,
      snapCount: 77,
      bootstrap: "explicit",
      ensembleId: "e-1",
      reconfigEnabled: true,
      admin: { isEnabled: true, address: "127.0.0.1", port: 8081 },
      metrics: { provider: "prometheus", host: "127.0.0.1", port: 7001 },
      warnings: [],
    });
    expect([...config.servers.keys()]).toEqual([1n, 2n, 3n]);
  });

  test("returns the same text whatever the order of the settings in the spec", () => {
    const paths = memberPaths("/e", 1);
    const identity = identityOf(1, 2);
    const one = renderLocalSettings(paths, { tickTime: "1", snapCount: "2" }, identity);
    expect(renderLocalSettings(paths, { snapCount: "2", tickTime: "1" }, identity)).toBe(one);
  });

  test("replaces the spec's metrics port with the member's own, unless metrics are disabled", () => {
    const requested = { "metricsProvider.httpPort": "7500", "metricsProvider.httpHost": "0.0.0.0" };
    expect(render(requested).metrics).toMatchObject({ host: "0.0.0.0", port: 7001 });
    const className = "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider";
    const chosen = withMetrics({ ...withMetrics({}) });
    expect([withMetrics({}), chosen].map((one) => one["ensemble.mntrLabels"])).toEqual([
      undefined,
      "true",
    ]);
    const without = { "zookeeper.metricsProvider.className": className };
    expect(render(without).metrics).toMatchObject({ provider: "default" });
    const textOf = (config: Record<string, string>): string =>
      renderLocalSettings(memberPaths("/e", 1), config, identityOf(1, 2));
    expect([requested, without].map((config) => servesMetrics(textOf(config)))).toEqual([
      true,
      false,
    ]);
  });

  test("survives folders with unusual names", () => {
    const folder = "/e #1=\\x\u00e4: y";
    expect(render({}, folder).dataDir).toBe(`${folder}/member-2/data`);
  });
});
