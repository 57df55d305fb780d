import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import {
  newEnsembleState,
  readEnsembleState,
  writeEnsembleState,
  type EnsembleState,
} from "../../../src/operator/local/ensemble-state.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const PORTS = { clientPort: 1, quorumPort: 2, electionPort: 3 };

const STATE: EnsembleState = {
  ...newEnsembleState("default", "demo"),
  phase: "Running",
  ensembleUid: "e-1",
  sizes: { members: 1, observers: 1 },
  membership: { voters: [1], observers: [101] },
  members: [
    { id: 1, ...PORTS },
    { id: 101, ...PORTS, adminPort: 4 },
  ],
};

function read(value: unknown): EnsembleState | null {
  const file = join(temporaryFolder(), "ensemble.json");
  writeFileSync(file, typeof value === "string" ? value : JSON.stringify(value));
  return readEnsembleState(file);
}

describe("readEnsembleState()", () => {
  test("reads what writeEnsembleState() wrote, and no other file is left", () => {
    const folder = temporaryFolder();
    const file = join(folder, "ensemble.json");
    expect(readEnsembleState(file)).toBeNull();
    writeEnsembleState(file, STATE);
    expect(readEnsembleState(file)).toEqual(STATE);
    expect(readdirSync(folder)).toEqual(["ensemble.json"]);
  });

  test("refuses a file that is not JSON", () => {
    expect(() => read("{")).toThrow("ensemble.json: expected valid JSON");
  });

  test.each([
    ["null", "the file"],
    [{ ...STATE, version: 3 }, "version"],
    [{ ...STATE, members: [{ id: 2 }] }, "members.0.clientPort"],
    [{ ...STATE, members: [...STATE.members, ...STATE.members] }, "members"],
    [{ ...STATE, sizes: { members: -1, observers: 0 } }, "sizes.members"],
    [{ ...STATE, phase: "Stopped" }, "phase"],
  ])("refuses %j, and names the field", (value, field) => {
    const message = `ensemble.json: expected the content that 'ensemble up' wrote (${field}: `;
    expect(() => read(value)).toThrow(message);
  });
});
