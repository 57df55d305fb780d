import { createHash } from "node:crypto";
import { describe, expect, test } from "vitest";
import {
  buildConfigMap,
  configMapName,
  parseRecoveryOrder,
  memberIdOf,
  renderMemberSettings,
  type RecoveryOrder,
} from "../../../src/operator/index.ts";
import { hashText } from "../../../src/base/index.ts";
import { memberHost, podName, wantedIds } from "../../../src/operator/desired/member-names.ts";
import { parseServerConfig } from "../../../src/config/index.ts";
import { ownerWith } from "./support/owner.ts";

const DIGEST = `operator:${createHash("sha256").update("operator:secret").digest("base64")}`;
const IDENTITY = { ensembleUid: "e-1", operatorDigest: DIGEST };

function settingsOf(spec: object = {}) {
  return renderMemberSettings(ownerWith(spec).ensemble, IDENTITY);
}

/** Parses the settings as a server does, with a server line added. */
function parse(spec: object = {}) {
  const text = `${settingsOf(spec).text}server.1=127.0.0.1:1:2;2181\n`;
  return parseServerConfig(text, "zoo.cfg", (file) => (file.endsWith("/myid") ? "1" : null), {
    isOwnFile: true,
  });
}

describe("renderMemberSettings()", () => {
  test("a rotation of the operator's password changes the text, and needs no restart", () => {
    const digests = { operatorDigest: "operator:new", secondDigest: "operator:old" };
    const { ensemble } = ownerWith();
    const before = renderMemberSettings(ensemble, IDENTITY);
    const after = renderMemberSettings(ensemble, { ...IDENTITY, ...digests, firstDigest: DIGEST });
    expect(after.text).toContain("\nensemble.operatorDigest=operator:new\n");
    expect(after.text).toContain("\nensemble.secondOperatorDigest=operator:old\n");
    expect(after.text).not.toContain(DIGEST);
    expect(after.restartHash).toBe(before.restartHash);
  });

  test("returns settings of a quorum member that can be reached and reconfigured", () => {
    expect(parse()).toMatchObject({
      dataDir: "/var/lib/ensemble/data",
      dataLogDir: "/var/lib/ensemble/data",
      bootstrap: "explicit",
      ensembleId: "e-1",
      replicated: true,
      reconfigEnabled: true,
      takesJoiners: false,
      quorumListenOnAllIps: true,
      tickTimeMs: 2000,
      admin: { isEnabled: true, address: "0.0.0.0", port: 8080 },
      auth: { operatorDigest: DIGEST },
      metrics: { provider: "prometheus", host: "0.0.0.0", port: 7000 },
      warnings: [],
    });
  });

  test("has the log on a volume of its own if there is one", () => {
    const storage = { size: "1Gi", logVolume: { size: "1Gi" } };
    expect(parse({ storage }).dataLogDir).toBe("/var/lib/ensemble/log");
  });

  test("applies the spec's settings, but lets them override none of the operator's", () => {
    const config = { tickTime: 500, "zookeeper.snapCount": 77, "metricsProvider.httpPort": 1 };
    expect(parse({ config })).toMatchObject({
      tickTimeMs: 500,
      snapCount: 77,
      metrics: { port: 7000 },
      warnings: [],
    });
  });

  test.each(["admin.serverAddress", "quorumListenOnAllIPs", "ensemble.operatorDigest"])(
    "leaves %s to the operator",
    (key) => {
      expect(() => ownerWith({ config: { [key]: "x" } })).toThrow(
        `spec.config.${key}: must not be set, because the operator sets it`,
      );
    },
  );

  test("changes the digest only when a setting changes", () => {
    const { digest } = settingsOf({ config: { tickTime: 500, syncLimit: 3 } });
    const same = settingsOf({ config: { syncLimit: 3, tickTime: 500 }, replicas: 5 });
    expect(same.digest).toBe(digest);
    expect(settingsOf({ config: { syncLimit: 3, tickTime: 501 } }).digest).not.toBe(digest);
    expect(digest).toBe(hashText(same.text));
  });

  test("changes restartHash only for settings that require a restart", () => {
    const config = { tickTime: 500, maxClientCnxns: 60 };
    const { digest, restartHash } = settingsOf({ config });
    const live = settingsOf({ config: { ...config, maxClientCnxns: 70, connectionMaxTokens: 5 } });
    expect(live.restartHash).toBe(restartHash);
    expect(live.digest).not.toBe(digest);
    const prefixed = { "zookeeper.maxCnxns": 9, "4lw.commands.whitelist": "*" };
    expect(settingsOf({ config: { ...config, ...prefixed } }).restartHash).toBe(restartHash);
    const rule = { "ensemble.limits.a.identity": "sasl:a", "ensemble.limits.a.watches": 9 };
    expect(settingsOf({ config: { ...config, ...rule } }).restartHash).toBe(restartHash);
    expect(settingsOf({ config: { ...config, tickTime: 501 } }).restartHash).not.toBe(restartHash);
    expect(settingsOf({ config: { ...config, snapCount: 9 } }).restartHash).not.toBe(restartHash);
  });
});

describe("buildConfigMap()", () => {
  const roles = new Map([
    [101, "observer"],
    [2, "observer"],
    [1, "participant"],
  ] as const);

  function build(founders: readonly number[] | null, recovery: RecoveryOrder | null = null) {
    const owner = ownerWith({ service: { client: { port: 2183 } } });
    const settings = settingsOf();
    return buildConfigMap(owner, {
      settings,
      members: roles,
      clientPort: 2182,
      importedLines: [],
      founders,
      recovery,
    });
  }

  test("lists the members' addresses by ascending id", () => {
    const { data, metadata } = build(null);
    expect(metadata.name).toBe("demo-config");
    expect(metadata.name).toBe(configMapName(ownerWith().ensemble));
    expect(data["zoo.cfg"]).toBe(settingsOf().text);
    expect(data["members"]!.split("\n")).toEqual([
      "server.1=demo-0.demo-members.prod.svc.cluster.local:2888:3888:participant;2182",
      "server.2=demo-1.demo-members.prod.svc.cluster.local:2888:3888:observer;2182",
      "server.101=demo-observers-0.demo-members.prod.svc.cluster.local:2888:3888:observer;2182",
      "",
    ]);
  });

  test("names founders only while there are any", () => {
    expect(build([1, 2, 3]).data["founders"]).toBe("1,2,3");
    expect(build(null).data).not.toHaveProperty("founders");
  });

  test("writes a recovery order for parseRecoveryOrder(), which ignores incomplete ones", () => {
    expect(build(null).data).not.toHaveProperty("recovery");
    const survivor = { sid: 2, zxid: 0x1200000034n };
    for (const order of [
      { lostUid: "5f1f-a", survivor },
      { lostUid: "5f1f-a", survivor: null },
    ]) {
      const { recovery } = build(null, order).data;
      expect(parseRecoveryOrder(recovery ?? "")).toEqual(order);
    }
    for (const text of ["", "lostUid=\n", "lostUid=a\nsurvivor=2\n", "survivor=2\nzxid=0x1\n"]) {
      expect(parseRecoveryOrder(text)).toBeNull();
    }
  });
});

describe("names of members", () => {
  test("are pod names from which memberIdOf() derives the id", () => {
    const { ensemble } = ownerWith({ replicas: 3, observers: 2, clusterDomain: "k8s.test" });
    expect(wantedIds(ensemble)).toEqual([1, 2, 3, 101, 102]);
    for (const id of wantedIds(ensemble)) expect(memberIdOf(podName(ensemble, id))).toBe(id);
    expect(podName(ensemble, 102)).toBe("demo-observers-1");
    expect(memberHost(ensemble, 3)).toBe("demo-2.demo-members.prod.svc.k8s.test");
  });

  test.each(["demo", "demo-", "-1", "demo-01", "demo-x", "demo-12345", ""])(
    "memberIdOf() returns null for '%s'",
    (name) => {
      expect(memberIdOf(name)).toBeNull();
    },
  );
});
