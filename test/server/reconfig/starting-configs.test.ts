/** Tests of which configuration is in force at a start. */
import { writeFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { EnsembleView, chooseActive, findLastSeen } from "../../../src/server/reconfig/index.ts";
import { overrideCopiedMembers } from "../../../src/server/reconfig/find-members.ts";
import { formatQuorumConfig, parseQuorumConfig } from "../../../src/wire/index.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const text = (version: string, host = "h"): string =>
  `server.1=${host}:1:2:participant;0.0.0.0:3\nserver.2=h2:1:2:observer\nversion=${version}`;

interface Sources {
  readonly stated: string;
  readonly recorded?: string;
  readonly inState?: string;
  readonly isKnownFile?: boolean;
}

function choose({ stated, recorded, inState, isKnownFile = false }: Sources) {
  const warnings: string[] = [];
  const active = chooseActive(
    {
      stated: parseQuorumConfig(stated),
      file: "zoo.cfg",
      recorded: recorded ?? null,
      recordFile: "activeConfig",
      isKnownFile,
    },
    { ...nullLogger, warn: (message) => warnings.push(message) },
  );
  const lastSeen = findLastSeen(active, inState ?? "");
  const seen = lastSeen === undefined ? undefined : formatQuorumConfig(lastSeen);
  return { active: formatQuorumConfig(active), seen, warned: warnings.length > 0 };
}

describe("chooseActive() and findLastSeen()", () => {
  test("prefer the recorded configuration to outdated files, and log a warning", () => {
    const chosen = choose({ stated: text("0", "old"), recorded: text("100000005") });
    expect(chosen).toEqual({ active: text("100000005"), seen: undefined, warned: true });
  });

  test.each(["0", "5"])("use a file of version %s that shares only a wildcard", (version) => {
    const at = (host: string, of: string) => text(of, "0.0.0.0").replace("h2", host);
    const recorded = at("production", "5");
    const chosen = choose({ stated: at("staging", version), recorded, inState: recorded });
    expect(chosen).toEqual({ active: at("staging", "5"), seen: undefined, warned: true });
  });

  test("name the remedy if the file has other addresses and other voters", () => {
    expect(() => choose({ stated: "server.7=staging:1:2", recorded: text("5") })).toThrow(
      "'activeConfig'. If the data was copied or moved, delete that file",
    );
  });

  test("ignore a known file after all its members were replaced", () => {
    const recorded = text("5");
    expect(choose({ stated: "server.7=old:1:2", recorded, isKnownFile: true }).active).toBe(
      recorded,
    );
    const moved = "server.1=old:1:2\nserver.7=old:3:4:observer";
    expect(choose({ stated: moved, recorded, isKnownFile: true }).active).toBe(recorded);
  });

  test("log no warning when the files differ only in the version", () => {
    const chosen = choose({ stated: text("0"), recorded: text("100000000") });
    expect(chosen).toMatchObject({ active: text("100000000"), warned: false });
  });

  test("prefer files that are newer than the recorded configuration", () => {
    const chosen = choose({ stated: text("7"), recorded: text("5", "old") });
    expect(chosen).toMatchObject({ active: text("7"), warned: false });
  });

  test("find a newer configuration in the recovered state", () => {
    expect(choose({ stated: text("5"), inState: text("7", "new") })).toMatchObject({
      active: text("5"),
      seen: text("7", "new"),
    });
    expect(choose({ stated: text("5"), inState: text("5") }).seen).toBeUndefined();
  });

  test("ignore the members of another ensemble in a restored backup", () => {
    expect(choose({ stated: text("0"), inState: text("7", "foreign") }).seen).toBeUndefined();
  });

  test("ignore the configuration node when its text is no configuration", () => {
    expect(choose({ stated: text("5"), inState: "hello" }).seen).toBeUndefined();
  });

  test("refuse an unreadable record", () => {
    expect(() => choose({ stated: text("0"), recorded: "server.x" })).toThrow(
      "activeConfig: expected a configuration",
    );
  });
});

describe("newer members in the state that share no address", () => {
  const [own, other] = ["server.1=own:1:2\nversion=5", "server.4=other:1:2\nversion=7"];

  test.each([
    ["are ignored in a copy without a record", null, null, undefined],
    ["are ignored in a copy with its source's record", other.replace("7", "5"), own, undefined],
    ["are a proposal if the record has this server's members", own, null, 7n],
    ["are a proposal if the .next file has them", null, other, 7n],
  ])("%s", async (_, recorded, next, version) => {
    const file = `${temporaryFolder()}/zoo.cfg`;
    if (next !== null) writeFileSync(`${file}.dynamic.next`, next);
    const view = new EnsembleView(1n, parseQuorumConfig(own), undefined);
    const storage = { readActiveConfig: () => Promise.resolve(recorded) };
    await overrideCopiedMembers(storage, { view, file }, other);
    expect(findLastSeen(view.active, other)?.version).toBe(version);
    expect([...view.electionEndpoints.keys()]).toEqual([1n]);
  });
});

describe("EnsembleView", () => {
  const of = (lines: string) => parseQuorumConfig(`${lines}\nversion=5`);
  const first = of("server.1=a:1:2\nserver.2=b:1:2");

  test("has the addresses of both configurations' members during a reconfiguration", () => {
    const view = new EnsembleView(1n, first, undefined);
    const { quorumEndpoints, electionEndpoints } = view;
    view.update(first, of("server.1=a:1:2\nserver.2=c:8:9\nserver.3=d:1:2"));
    expect([...electionEndpoints]).toEqual([
      [1n, { host: "a", port: 2 }],
      [2n, { host: "b", port: 2 }],
      [3n, { host: "d", port: 2 }],
    ]);
    view.update(of("server.1=a:1:2\nserver.2=c:8:9"), undefined);
    expect([...quorumEndpoints]).toEqual([
      [1n, { host: "a", port: 1 }],
      [2n, { host: "c", port: 8 }],
    ]);
  });

  test("keeps the address of this server after its removal", () => {
    const view = new EnsembleView(2n, first, undefined);
    view.update(of("server.1=a:1:2"), undefined);
    expect(view.own?.addresses).toEqual([{ host: "b", quorumPort: 1, electionPort: 2 }]);
    expect(view.electionEndpoints.get(2n)).toEqual({ host: "b", port: 2 });
  });

  test.each([
    ["a predecessor's line in the log that it catches up on", false, "new"],
    ["a line under which it has served", true, "b"],
  ])("a removed server falls back to %s: %s", (_, hasServed, host) => {
    const own = of("server.1=a:1:2\nserver.2=new:1:2");
    const view = new EnsembleView(2n, own, own.servers.get(2n));
    view.update(own, first);
    view.update(first, undefined);
    expect(view.isOwnHearsay).toBe(true);
    if (hasServed) view.confirmOwn();
    view.update(of("server.1=a:1:2"), undefined);
    expect([view.electionEndpoints.get(2n)?.host, view.isOwnHearsay]).toEqual([host, false]);
  });
});
