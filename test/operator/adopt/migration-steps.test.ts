/**
 * The steps of `adopt statefulset/NAME`, on a model of a cluster. Commands look and act at
 * different moments, so each may act on what is no longer true.
 */
import { expect, test } from "vitest";
import type { Migration } from "../../../src/operator/adopt/stateful-set/migration-record.ts";
import { endWithoutRecord, nextStep } from "../../../src/operator/adopt/stateful-set/next-step.ts";
import type {
  Goal,
  MigrationState,
  MigrationStep,
} from "../../../src/operator/adopt/stateful-set/next-step.ts";
import { scaled } from "../../support/scale.ts";
import { fc } from "../../support/seeded-fast-check.ts";

const MOVE: Migration = {
  ...{ stage: "Joining", setUp: "a model", name: "new", spec: {}, policies: {}, replicas: 3 },
  ...{ container: "zk", clientPort: 2181, variables: [{ name: "FLAGS" }] },
  before: { variables: [], updateStrategy: {} },
};

const OF_THE_SET: readonly MigrationStep["kind"][] = [
  "record",
  "prepare",
  "restore",
  "stop",
  "forget",
];

interface Look {
  readonly step: MigrationStep;
  readonly state: MigrationState;
  readonly version: number;
}

class Model {
  move: Migration | null = MOVE;
  version = 0;
  replicas = 3;
  variables: "original" | "prepared" = "original";
  isHeld = false;
  pods = [0, 1, 2].map((n) => ({ name: `zk-${n}`, uid: `${n}`, has: "original", isUp: true }));
  leader = "zk-0";
  ensemble: "none" | "following" | "told" | "alone" = "none";
  hasHelpers = false;
  isOffered = false;
  hasClaim = false;
  readonly done: string[] = [];

  state(): MigrationState {
    const { ensemble, variables } = this;
    const isAlone = ensemble === "alone";
    const isOpen = this.pods.every(({ has }) => has === "prepared");
    const helpers = ensemble === "none" ? [] : ["Secret"];
    return {
      move: this.move ?? MOVE,
      set: { replicas: this.replicas, isSettled: true, variables, isOnDelete: this.isHeld },
      pods: this.pods.map(({ name, uid, has, isUp }) => {
        const role = name === this.leader ? "leader" : "follower";
        return {
          name,
          uid,
          mode: isUp ? role : null,
          isCurrent: has === variables,
          isEnding: false,
        };
      }),
      ensemble:
        ensemble === "none"
          ? null
          : {
              ...{ isDeleted: false, takesOver: ensemble !== "following", hasTakenOver: isAlone },
              ...{ isReady: true, reason: isOpen ? "Joined" : "ReconfigDisabled", message: "" },
              aliases: ["zk"],
            },
      helpers: this.hasHelpers
        ? { present: helpers, missing: [] }
        : { present: [], missing: helpers },
      services: { offered: this.isOffered && !isAlone ? ["zk"] : [], taken: isAlone ? ["zk"] : [] },
      podNames: isAlone ? "filled" : "empty",
      claims: this.hasClaim ? [{ name: "data-new-3", isMarked: isAlone }] : [],
      isCalm: true,
    };
  }

  look(goal: Goal): Look {
    const state = this.state();
    const step = this.move === null ? endWithoutRecord(goal) : nextStep(goal, state);
    return { step, state, version: this.version };
  }

  /** What Kubernetes, the servers and the operator do by themselves. */
  pass(): void {
    for (const pod of this.pods) pod.isUp = true;
    if (this.ensemble === "told") this.ensemble = "alone";
    this.hasClaim ||= this.ensemble !== "none";
  }

  act({ step, state, version }: Look): void {
    if (OF_THE_SET.includes(step.kind)) {
      if (version !== this.version) return;
      this.version += 1;
    }
    if (step.kind !== "wait") this.done.push(step.reason);
    const { kind } = step;
    if (step.kind === "record") this.move = { ...state.move, ...step.change };
    if (step.kind === "deletePod")
      this.#delete(state.pods.find((one) => one.name === step.name)?.uid);
    if (kind === "forget") this.move = null;
    if (kind === "createEnsemble" && this.ensemble === "none") this.ensemble = "following";
    if (kind === "createHelpers" || kind === "deleteHelpers")
      this.hasHelpers = kind === "createHelpers";
    if (kind === "offer" || kind === "withdraw") this.isOffered = kind === "offer";
    if (kind === "prepare" || kind === "restore") {
      this.variables = kind === "prepare" ? "prepared" : "original";
      this.isHeld = true;
    }
    if (kind === "takeOver" && this.ensemble === "following") this.ensemble = "told";
    if (["stop", "deleteEnsemble", "deleteClaim"].includes(kind)) {
      expect(["told", "alone"].includes(this.ensemble)).toBe(kind === "stop");
    }
    if (kind === "stop") this.replicas = 0;
    if (kind === "deleteEnsemble") this.ensemble = "none";
    if (kind === "deleteClaim") this.hasClaim = false;
  }

  run(goal: Goal): MigrationStep {
    for (let count = 0; count < 100; count += 1) {
      const look = this.look(goal);
      if (look.step.kind === "end" || look.step.kind === "refuse") return look.step;
      this.act(look);
      if (look.step.kind === "wait") this.pass();
    }
    throw new Error(`No end after ${this.done.join(", ")}`);
  }

  #delete(uid: string | undefined): void {
    const pod = this.pods.find((one) => one.uid === uid);
    if (pod === undefined) return;
    if (this.replicas === 0) {
      expect(this.ensemble).toBe("alone");
      this.pods = this.pods.filter((one) => one !== pod);
      return;
    }
    Object.assign(pod, { uid: `${pod.uid}'`, has: this.variables, isUp: false });
    const others = this.pods.filter(({ isUp }) => isUp);
    expect(others).toHaveLength(2);
    if (this.leader === pod.name) this.leader = others[0]!.name;
  }
}

test("a move restarts the leader last, and stops the old servers after the take-over", () => {
  const model = new Model();
  expect(model.run("Complete").kind).toBe("end");
  expect(model.done).toEqual([
    "Creating new",
    "Creating Secret",
    "Annotating the Service zk",
    "Updating the old pod template",
    ...["zk-1", "zk-2", "zk-0"].flatMap((pod) => [`${pod} is next`, `Restarting ${pod}`]),
    "All members are in sync",
    "Promoting the members to voters",
    "Stopping the old servers",
    ...["zk-0", "zk-1", "zk-2"].map((pod) => `Stopping ${pod}`),
    "Deleting Secret",
    "Restoring the old pod template",
    "The old servers have stopped",
  ]);
  expect(model.run("Cancelled").reason).toContain("past the point of no return");
});

test("commands that overtake each other keep a quorum, and end the move or undo it", () => {
  const goals = fc.array(fc.constantFrom<Goal>("Complete", "Joined", "Cancelled"), {
    minLength: 3,
    maxLength: 3,
  });
  const turns = fc.array(fc.nat(4), { minLength: 20, maxLength: 250, size: "max" });
  const property = fc.property(goals, turns, fc.nat(150), (chosen, order, firstCancel) => {
    const model = new Model();
    const looks = new Map<number, Look>();
    for (const [index, turn] of order.entries()) {
      const [goal, look] = [chosen[turn], looks.get(turn)];
      if (turn === 3) model.pass();
      else if (goal === undefined) {
        if (model.pods.every(({ isUp }) => isUp)) model.leader = `zk-${index % 3}`;
      } else if (look !== undefined) {
        model.act(look);
        looks.delete(turn);
      } else if (goal !== "Cancelled" || index >= firstCancel) looks.set(turn, model.look(goal));
    }
    if (model.run("Cancelled").kind === "end") {
      expect(model.pods.map(({ has }) => has)).toEqual(["original", "original", "original"]);
    } else {
      expect(model.run("Complete").kind).toBe("end");
      expect(model).toMatchObject({ pods: [], ensemble: "alone" });
    }
  });
  fc.assert(property, { numRuns: scaled(300) });
});

test("a pod that does not serve holds up the restart of the others, but not its own", () => {
  const model = new Model();
  Object.assign(model, { ensemble: "following", hasHelpers: true, isOffered: true });
  Object.assign(model, { variables: "prepared", isHeld: true });
  model.pods[2]!.isUp = false;
  expect(model.look("Complete").step.reason).toBe("zk-2 is next");
  model.pods[2]!.has = "prepared";
  expect(model.look("Complete").step).toEqual({ kind: "wait", reason: "zk-2 is not serving yet" });
});

test("nothing is taken over until the operator has shown that it can keep the pods' names", () => {
  const model = new Model();
  model.run("Joined");
  const step = nextStep("Complete", { ...model.state(), podNames: "missing" });
  expect(step).toEqual({
    kind: "wait",
    reason: "The operator has yet to create EndpointSlice new.",
  });
});

test("the old servers run until clients have forgotten their addresses", () => {
  const model = Object.assign(new Model(), {
    ensemble: "alone",
    move: { ...MOVE, stage: "TakingOver" },
  });
  expect(nextStep("Complete", model.state()).kind).toBe("stop");
  expect(nextStep("Complete", { ...model.state(), isCalm: false }).kind).toBe("wait");
});

test("volumes that have had the only copy are not deleted, even if the Ensemble is gone", () => {
  const state = { ...new Model().state(), claims: [{ name: "data-new-3", isMarked: true }] };
  expect(nextStep("Cancelled", state).kind).toBe("refuse");
  expect(nextStep("Complete", state).kind).toBe("refuse");
});
