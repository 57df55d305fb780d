/** The field for session keys, and the guard against restarts that would end sessions. */
import { expect, test } from "vitest";
import { readEnsemble } from "../../src/operator/api/index.ts";
import { findFileProblems, needsOf } from "../../src/operator/member-file-problems.ts";
import { parseSessionKeys } from "../../src/storage/index.ts";

const KEY = "ensemble.session.keyFile";
const [A, B] = ["a".repeat(64), "b".repeat(64)];
const ids = (...keys: string[]) => parseSessionKeys(keys.join("\n"), "keys").map(({ id }) => id);
const member = (accepted: string[], used = accepted.slice(0, 1)) => ({
  sessionKeys: { accepted: ids(...accepted), used: ids(...used) },
});

test.each([
  ["no keys", [{}], null, /^$/u],
  ["a new ensemble", [], [A], /^$/u],
  ["step 1", [{}, member(["zookeeper", A])], ["zookeeper", A], /^$/u],
  ["step 2", [member(["zookeeper", A])], [A, "zookeeper"], /^$/u],
  ["step 4", [member([B, A])], [B], /^$/u],
  ["the end of a removal", [{}, member(["zookeeper"])], null, /^$/u],
  ["a key without a transition", [{}], [A], /first line must be 'generated' or 'zookeeper'/u],
  [
    "step 2 without step 1",
    [{}],
    [A, "zookeeper"],
    /first line must be 'generated' or 'zookeeper'/u,
  ],
  ["step 4 without step 3", [member([B, A], [B, A])], [B], /sessions still use the key/u],
  ["a removal without a transition", [member([A])], null, /sessions still use the key/u],
  ["a wrong line", [], [A, "zookeper"], /keys:2: expected a key .* or 'zookeeper'/u],
])("checks %s", (_, reports, keys, problem) => {
  const find = () => ({ kind: "found", text: keys!.join("\n") }) as const;
  const config = keys === null ? {} : { [KEY]: "/keys" };
  expect(findFileProblems(config, needsOf(0, reports.values()), find).join()).toMatch(problem);
});

test("one field mounts the Secret and sets the key file", () => {
  const read = (spec: object) =>
    readEnsemble(
      { apiVersion: "ensemble.dev/v1", kind: "Ensemble", metadata: { name: "a" }, spec },
      "a",
    ).spec;
  const spec = read({ sessionKeySecret: "s" });
  expect(spec.config[KEY]).toBe("/etc/ensemble-secrets/s/keys");
  expect([spec.podTemplate.secrets, read(spec)]).toEqual([[{ name: "s" }], spec]);
  expect(() => read({ sessionKeySecret: "s", config: { [KEY]: "/x" } })).toThrow("only one");
});
