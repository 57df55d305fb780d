/** Tests of the changed settings that a running server applies when it reads its file again. */
import { describe, expect, test, vi } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import { ConfigError, parseServerConfig, type ServerConfig } from "../../src/config/index.ts";
import { ActiveSettings } from "../../src/server/active-settings.ts";
import { ServerTls } from "../../src/server/tls/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { digestJaas, saslSteps } from "../support/quorum-jaas.ts";

const MEMBERS = "server.1=a:2888:3888;2181\nserver.2=b:2888:3888;2181\nserver.3=c:2888:3888;2181";

/** Creates the settings of a server, whose file a test can edit. */
function start(settings: string, members = MEMBERS, jaas = { text: "" }) {
  let text = "";
  const edit = (next: string, nextMembers = members): void => {
    text = `dataDir=/data\ninitLimit=10\nsyncLimit=5\n${nextMembers}\n${next}\n`;
  };
  const read = (): ServerConfig => {
    const config = parseServerConfig(text, "zoo.cfg", (file) => {
      if (file === "/jaas") return jaas.text;
      return file === "/data/myid" ? "1" : file === "/data/dynamic.5" ? MEMBERS : null;
    });
    return { ...config, settingsDigest: text };
  };
  edit(settings);
  const config = read();
  const before = config.live;
  const logger = { ...nullLogger, error: vi.fn() };
  const tls = new ServerTls(config, systemTimers, nullLogger);
  const inForce = new ActiveSettings(config, read, logger, tls);
  return {
    config,
    logger,
    tls,
    edit,
    inForce,
    live: () => (expect(config.live).toBe(before), config.live),
  };
}

describe("ActiveSettings", () => {
  test("applies live settings at once, in the object that all parts of the server share", () => {
    const { edit, inForce, live } = start("maxClientCnxns=10\n4lw.commands.whitelist=ruok");
    edit("maxClientCnxns=20\nmaxCnxns=30\nminSessionTimeout=7000\nglobalOutstandingLimit=5");
    expect(inForce.reload()).toEqual({
      applied: [
        "maxClientCnxns",
        "4lw.commands.whitelist",
        "maxCnxns",
        "minSessionTimeout",
        "globalOutstandingLimit",
      ],
      awaitingRestart: [],
    });
    expect(live()).toMatchObject({
      maxClientCnxns: 20,
      maxCnxns: 30,
      minSessionTimeoutMs: 7000,
      globalOutstandingLimit: 5,
      fourLetterWords: new Set(["srvr"]),
    });
    expect(inForce.reload()).toEqual({ applied: [], awaitingRestart: [] });
  });

  test("restores the default when a line is removed", () => {
    const { edit, inForce, live } = start("connection_throttle_tokens=9");
    expect(live().connectionThrottle.tokens).toBe(9);
    edit("");
    expect(inForce.reload().applied).toEqual(["connection_throttle_tokens"]);
    expect(live().connectionThrottle.tokens).toBe(0);
    edit("connection_throttle_tokens=0");
    expect(inForce.reload().applied).toEqual([]);
  });

  test("lists other changed settings as awaiting a restart, until the edit is reverted", () => {
    const { edit, inForce, live } = start("tickTime=2000");
    edit("tickTime=1000\nmaxClientCnxns=5\nssl.keyStore.password=x");
    const awaitingRestart = ["tickTime", "ssl.keyStore.password"];
    expect(inForce.reload()).toEqual({ applied: ["maxClientCnxns"], awaitingRestart });
    expect(inForce.awaitingRestart).toEqual(awaitingRestart);
    // Defaults that depend on the tick follow the tick that is in force.
    expect(live().minSessionTimeoutMs).toBe(4000);
    edit("tickTime=2000\nmaxClientCnxns=5");
    expect(inForce.reload()).toEqual({ applied: [], awaitingRestart: [] });
    expect(inForce.awaitingRestart).toEqual([]);
  });

  test("changes nothing when the file is invalid", () => {
    const { edit, inForce, live } = start("maxClientCnxns=10");
    const { digest } = inForce;
    edit("maxClientCnxns=20\nminSessionTimeout=many");
    expect(() => inForce.reload()).toThrow(ConfigError);
    expect(live().maxClientCnxns).toBe(10);
    expect(inForce.digest).toBe(digest);
    edit("maxClientCnxns=20\ntickTime=1000");
    inForce.reload();
    expect(inForce.digest).not.toBe(digest);
  });

  test("ignores edits by a reconfiguration, and settings without effect", () => {
    const settings = "reconfigEnabled=true\nstandaloneEnabled=false";
    const { edit, inForce } = start(`${settings}\npeerType=participant\nclientPort=2181`);
    edit(`${settings}\ndynamicConfigFile=/data/dynamic.5\nelectionAlg=3`, "");
    expect(inForce.reload()).toEqual({ applied: [], awaitingRestart: [] });
  });

  test("lists edited members as awaiting a restart when reconfiguration is disabled", () => {
    const { edit, inForce } = start("");
    edit("", MEMBERS.replace("=b:", "=d:"));
    expect(inForce.reload().awaitingRestart).toEqual(["server.*"]);
    edit("clientPort=2181");
    expect(inForce.reload().awaitingRestart).toEqual(["clientPort"]);
  });
});

describe("A reload", () => {
  const KEY = "java.security.auth.login.config";
  const TLS =
    "sslQuorum=true\nssl.quorum.keyStore.location=/none.pem\nssl.quorum.trustStore.location=/none.pem";
  const section = (user: string): string =>
    `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_${user}="pw"; };`;

  test("replaces the users of clients, and reports JAAS changes that need a restart", () => {
    const jaas = { text: digestJaas() + section("old") };
    const { config, inForce } = start(`${KEY}=/jaas\n${saslSteps(3)}`, MEMBERS, jaas);
    jaas.text = section("new") + digestJaas();
    expect(inForce.reload()).toEqual({ applied: [KEY], awaitingRestart: [] });
    expect(inForce.reload()).toEqual({ applied: [], awaitingRestart: [] });
    for (const text of [jaas.text.replaceAll("peer", "other"), digestJaas()]) {
      jaas.text = text;
      expect(inForce.reload()).toEqual({ applied: [], awaitingRestart: [KEY] });
    }
    expect(config.auth.saslPasswords).toEqual(new Map([["new", "pw"]]));
  });

  test("reports users that wait for a restart together with another setting", () => {
    const jaas = { text: section("old") };
    const { edit, inForce } = start(`${KEY}=/jaas`, MEMBERS, jaas);
    jaas.text = section("new");
    edit(`${KEY}=/jaas\nSASLAuthenticationProvider.superPassword=another-password`);
    expect(inForce.reload().awaitingRestart).toContain(KEY);
  });

  test("that fails on TLS keeps the disk keys and the users, and is logged once", () => {
    const jaas = { text: section("old") };
    const { config, logger, edit, inForce } = start(`${KEY}=/jaas`, MEMBERS, jaas);
    const rereadKeys = vi.fn();
    inForce.attachKeys(rereadKeys);
    jaas.text = section("new");
    edit(`${KEY}=/jaas\n${TLS}`);
    expect(() => inForce.reload()).toThrow("/none.pem");
    expect(() => inForce.reload()).toThrow("/none.pem");
    expect(rereadKeys).not.toHaveBeenCalled();
    expect(config.auth.saslPasswords?.has("old")).toBe(true);
    expect(logger.error).toHaveBeenCalledOnce();
  });

  test("that fails on the disk keys keeps the TLS settings", () => {
    const { tls, edit, inForce } = start("");
    const commit = vi.fn();
    tls.prepare = () => commit;
    inForce.attachKeys(() => expect.unreachable("a key is missing"));
    edit(TLS);
    expect(() => inForce.reload()).toThrow("a key is missing");
    expect(commit).not.toHaveBeenCalled();
  });
});
