import { describe, expect, test } from "vitest";
import { EnsembleError } from "../../../src/base/index.ts";
import { chooseStore } from "../../../src/operator/inspect/backup-objects.ts";

const store = (name: string, mark?: string) => ({
  metadata: { name, annotations: mark && { "ensemble.dev/default-store": mark } },
});
const using = (store: string, ensemble = "demo") => ({ metadata: {}, spec: { ensemble, store } });

/** Returns the name of the store that is chosen for the Ensemble `demo`. */
async function choose(stores: object[], schedules: object[] = [], backups: object[] | Error = []) {
  const byKind = {
    EnsembleBackupStore: stores,
    EnsembleBackupSchedule: schedules,
    EnsembleBackup: backups,
  };
  const list = ({ kind }: { kind: keyof typeof byKind }) => {
    const found = byKind[kind];
    return found instanceof Error ? Promise.reject(found) : Promise.resolve(found);
  };
  const target = { name: "demo", cluster: { namespace: "shop", list } };
  return (await chooseStore(target as never)).metadata.name;
}

describe("The store for a backup that names none", () => {
  const two = [store("near"), store("far")];

  test("is the only store of the namespace", async () => {
    expect(await choose([store("near")])).toBe("near");
  });

  test("is that of the ensemble's schedules, else that of its backups", async () => {
    expect(await choose(two, [using("far")], [using("near")])).toBe("far");
    expect(await choose(two, [using("far", "other")], [using("near")])).toBe("near");
  });

  test("is the annotated one among those that fit", async () => {
    const marked = [store("near", "false"), store("far", "true")];
    expect(await choose(marked)).toBe("far");
    expect(await choose(marked, [using("near"), using("far")])).toBe("far");
    expect(await choose(marked, [using("near")])).toBe("near");
  });

  test("is found without the right to list backups", async () => {
    const denied = new EnsembleError("noAuth", "Backups may not be listed");
    expect(await choose([store("near"), store("far", "true")], [], denied)).toBe("far");
  });

  test("is not guessed when several fit", async () => {
    const advice = "shop has several stores. Choose one with --store: near, far";
    await expect(choose(two)).rejects.toThrow(advice);
    await expect(choose([store("near", "true"), store("far", "true")])).rejects.toThrow(advice);
  });

  test("is missed with advice when there is none", async () => {
    await expect(choose([])).rejects.toThrow("has no EnsembleBackupStore: create one first");
  });
});
