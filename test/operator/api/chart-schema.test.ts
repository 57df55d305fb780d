import { Ajv } from "ajv";
import { describe, expect, test } from "vitest";
import { buildEnsembleChartSchema } from "../../../scripts/generate/api/chart-schema.ts";

const ajv = new Ajv({ allowUnionTypes: true, formats: { int32: true, int64: true } });
const isValid = ajv.compile(buildEnsembleChartSchema(["superPassword", "ssl.*"]));

describe("The schema of the chart's values", () => {
  test.each([
    { spec: { replicas: 5, config: { tickTime: 2000, superPassword: "0123" } } },
    { name: "", spec: { storage: null, config: null, service: { client: null } } },
  ])("accepts %j", (values) => {
    expect(isValid(values)).toBe(true);
  });

  test.each([
    { name: "Shop" },
    { replicas: 5 },
    { spec: { replicas: null } },
    { spec: { config: { superPassword: 83 } } },
    { spec: { config: { "zookeeper.ssl.keyStore.password": 83 } } },
  ])("refuses %j", (values) => {
    expect(isValid(values)).toBe(false);
  });
});

test("the chart rejects misspelt backup fields, which the API server would drop", () => {
  expect(isValid({ backupStore: {}, backupSchedule: {} })).toBe(true);
  expect(isValid({ backupStore: { s3: { bucket: "b", prefix: "p" } } })).toBe(true);
  expect(isValid({ backupStore: { s3: { bucket: "b", prefx: "p" } } })).toBe(false);
  expect(isValid({ backupSchedule: { retension: { all: "7d" } } })).toBe(false);
});
