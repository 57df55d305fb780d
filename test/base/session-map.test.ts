import { expect, test } from "vitest";
import { SessionMap } from "../../src/base/index.ts";
import { fc } from "../support/seeded-fast-check.ts";

test("it answers as a Map does, whichever id was looked up last", () => {
  const method = fc.constantFrom("get", "has", "set", "delete", "clear");
  const call = fc.tuple(method, fc.bigInt({ min: -1n, max: 1n }));
  const property = fc.property(fc.array(call, { maxLength: 30, size: "max" }), (calls) => {
    const resultsOf = (map: Map<bigint, object>) =>
      calls.map(([name, id], index) =>
        name === "set" ? map.set(id, { index }).size : map[name](id),
      );
    expect(resultsOf(new SessionMap())).toEqual(resultsOf(new Map()));
  });
  fc.assert(property);
});
