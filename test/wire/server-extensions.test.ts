import { describe, expect, test } from "vitest";
import { JuteReader } from "../../src/wire/jute-reader.ts";
import { JuteWriter } from "../../src/wire/jute-writer.ts";
import {
  decodeLeaderInfo,
  encodeLeaderInfo,
  readLearnerInfo,
  writeLearnerInfo,
} from "../../src/wire/quorum-packet.ts";
import type { ServerExtensions } from "../../src/wire/server-extensions.ts";
import { WireError } from "../../src/wire/wire-error.ts";

const learner = { sid: 3n, protocolVersion: 0x10000, configVersion: 7n };
const history = { currentEpoch: 7, lastZxid: 0x700000003n };
const id = "0f8fad5b-d9cb-469f-a165-70867728950e";

function learnerInfo(extensions: ServerExtensions): Buffer {
  const writer = new JuteWriter(64);
  writeLearnerInfo(writer, { ...learner, ...extensions });
  return writer.takeCopy();
}

describe("readExtensions()", () => {
  test("reads an Ensemble learner's extensions after ZooKeeper's fields", () => {
    for (const extensions of [
      { knowsHandOver: true, takesProgress: false },
      { knowsHandOver: false, takesProgress: true, ensembleId: id },
      { knowsHandOver: true, takesProgress: false, ensembleId: id },
      { knowsHandOver: true, takesProgress: false, history },
      { knowsHandOver: true, takesProgress: false, frameBytesMax: 4096 },
      { knowsHandOver: false, takesProgress: false, wantsLog: true },
      { knowsHandOver: true, takesProgress: false, ensembleId: id, history, frameBytesMax: 4096 },
    ]) {
      const info = readLearnerInfo(new JuteReader(learnerInfo(extensions)));
      expect(info).toEqual({ ...learner, ...extensions });
    }
  });

  test("finds no extensions in ZooKeeper's messages, and writes none when none are set", () => {
    expect(learnerInfo({}).length).toBe(20);
    expect(readLearnerInfo(new JuteReader(learnerInfo({})))).toEqual(learner);
    expect(encodeLeaderInfo({}).toString("hex")).toBe("00010000");
    expect(decodeLeaderInfo(Buffer.from("00010000", "hex"))).toEqual({});
    expect(decodeLeaderInfo(null)).toEqual({});
  });

  test("reads an Ensemble leader's extensions", () => {
    expect(decodeLeaderInfo(encodeLeaderInfo({ ensembleId: id }))).toMatchObject({
      ensembleId: id,
    });
  });

  test("ignores unknown trailing bytes", () => {
    const foreign = Buffer.concat([learnerInfo({}), Buffer.alloc(12, 7)]);
    expect(readLearnerInfo(new JuteReader(foreign))).toEqual(learner);
  });

  test("refuses an invalid ensemble id or frame size", () => {
    const bad = learnerInfo({ ensembleId: "no\nid" });
    expect(() => readLearnerInfo(new JuteReader(bad))).toThrow(WireError);
    const none = learnerInfo({ frameBytesMax: 0 });
    expect(() => readLearnerInfo(new JuteReader(none))).toThrow(WireError);
  });
});

describe("all fields of 0.5.0", () => {
  const fields = {
    ...{ knowsHandOver: true, takesProgress: true, ensembleId: "e", history, frameBytesMax: 4096 },
    ...{ wantsLog: true, historyId: "h", memoryLimits: [{ sid: 1n, mib: 512 }], incarnation: "i" },
    ...{ fenced: ["a", "b"], comparesTrees: true, takesRuns: true, proposedConfig: "c" },
    ...{ standing: { currentEpoch: 1, lastZxid: 2n }, hasKeeperOps: true, hasTtlNodes: true },
    ...{ leastFrameBytes: 1024, inheritance: [[2n, -5]], movesLoggedSince: 0, isMutual: true },
    ...{ retainsClients: true, unconfirmedPings: 0, isIsolated: true, suspectsLeader: true },
    hasLeases: true,
  } as ServerExtensions;
  /** As `encodeLeaderInfo` of that release wrote them. */
  const bytes = Buffer.from(
    "AAEAAEVOU00fM///AAAAAWUAAAAHAAAABwAAAAMAABAAAAAAAWgAAAABAAAAAAAAAAEAAAIAAAAAAWkAAAACAAAA" +
      "AWEAAAABYgAAAAFjAAAAI3siY3VycmVudEVwb2NoIjoxLCJsYXN0WnhpZCI6IjB4MiJ9AAAEAAAAAAEAAAAAAAAA" +
      "Av////sAAAAAAAAAAA==",
    "base64",
  );

  test("have the same bytes", () => {
    expect([encodeLeaderInfo(fields), decodeLeaderInfo(bytes)]).toEqual([bytes, fields]);
  });

  test("come before the later ones, which that release does not read", () => {
    const all = { ...fields, committedZxid: 9n, isJoining: true };
    const later = encodeLeaderInfo(all);
    expect(later.subarray(12, bytes.length)).toEqual(bytes.subarray(12));
    expect(decodeLeaderInfo(later)).toEqual(all);
  });
});
