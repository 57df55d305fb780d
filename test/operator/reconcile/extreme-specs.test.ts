/**
 * Objects of all kinds, with fields at the limits of their schemas, beside a healthy ensemble. No
 * lease or status is refused, the lease gets no user's text, and the ensemble is still healed.
 */
import { safeParse } from "valibot";
import { expect, test } from "vitest";
import { toJsonSchema } from "../../../scripts/generate/api/json-schema.ts";
import { seededRandom } from "../../../src/base/index.ts";
import { KINDS } from "../../../src/operator/api/kinds.ts";
import { SPEC_SCHEMA } from "../../../src/operator/api/spec-schema.ts";
import type { Json, Stored } from "../../kube/support/fake-api-server.ts";
import { scaled } from "../../support/scale.ts";
import { fc } from "../../support/seeded-fast-check.ts";
import { openBackupWorld } from "./support/backup-world.ts";
import { ExtremeSpecs, pathsOf } from "./support/extreme-specs.ts";
import { KIB, enforceLimits } from "./support/storage-limits.ts";
import { grantOf } from "./support/team.ts";

const ROUNDS = 4;
const BYTES = [4 * KIB, 100 * KIB, 480 * KIB, 900 * KIB];

const GRANTS = Array.from({ length: ROUNDS }, (_, round) =>
  grantOf("default", { name: `app${round}`, path: `/app${round}` }),
);
const ENSEMBLE = { tls: { enabled: false }, tenancy: { tenants: GRANTS } };
const OF_EDITED = { ensemble: "edited", store: "zk" };
const BASES: Record<string, Json> = {
  Ensemble: ENSEMBLE,
  EnsembleBackupStore: { s3: { bucket: "b" } },
  EnsembleBackupSchedule: OF_EDITED,
  EnsembleBackup: OF_EDITED,
  EnsembleRestore: OF_EDITED,
  EnsembleTenant: { ensemble: { namespace: "default", name: "zk" } },
};

const ALL = [{ kind: "Ensemble", plural: "ensembles", spec: SPEC_SCHEMA }, ...KINDS].map((row) => {
  const schema = toJsonSchema(row.spec);
  return { ...row, schema, paths: pathsOf(schema) };
});
const DECLARED = new Set(
  ALL.flatMap(({ kind, paths }) => paths.map((path) => `${kind}:${path.join(".")}`)),
);

test.each(fc.sample(fc.noBias(fc.nat()), scaled(10)))("seed %i", async (seed) => {
  const { world, server } = await openBackupWorld();
  const specs = new ExtremeSpecs(seededRandom(seed));
  const violations = enforceLimits(server);
  world.hasTenants = true;
  for (const name of ["zk", "edited"]) world.apply(ENSEMBLE, name);
  world.startOperator("one");
  const isReady = (name: string) => world.condition("Ready", name) === "True/AsWanted";
  await world.until(() => isReady("zk") && isReady("edited"));
  const lease = () => server.get("leases", "ensemble-operator")!;
  const words = () =>
    String((lease().metadata["annotations"] as Json)["ensemble.dev/fields-in-use"]).split(" ");

  for (let round = 0; round < ROUNDS; round += 1) {
    const fields = ALL.map(({ kind, plural, spec: field, schema, paths }) => {
      const path = specs.pick(paths);
      const spec = specs.withField(schema, BASES[kind]!, path, specs.pick(BYTES));
      expect(safeParse(field, spec).issues?.[0]?.message, path.join(".")).toBeUndefined();
      const name = kind === "Ensemble" ? "edited" : `app${round}`;
      const metadata = { name, namespace: "default", creationTimestamp: world.now() };
      const held = server.get(plural, name) ?? { apiVersion: "ensemble.dev/v1", kind, metadata };
      server.create(plural, { ...held, spec });
      return `${kind}:${path.join(".")}`;
    });
    const isListed = (field: string) => field.split(".").length > 3 || words().includes(field);
    const isDone = () => ALL.every(({ plural }) => server.all(plural).every(isReported));
    await world.until(
      () => violations.length > 0 || (isDone() && fields.every(isListed)),
      fields.join(),
    );

    expect(violations, fields.join()).toEqual([]);
    expect(isReady("zk"), fields.join()).toBe(true);
    expect(words().filter((word) => !DECLARED.has(word))).toEqual([]);
  }

  const claim = server.get("persistentvolumeclaims", "data-zk-0")!;
  server.patch("persistentvolumeclaims", claim, {
    status: { ...(claim["status"] as Json), phase: "Lost" },
  });
  await world.until(() => world.events().includes("VolumeDeleted"));
  expect(lease()["spec"]).toMatchObject({ holderIdentity: "one", leaseTransitions: 0 });
  expect([...violations, ...world.complaints]).toEqual([]);
});

function isReported({ metadata, status }: Stored): boolean {
  return (status as Json | undefined)?.["observedGeneration"] === metadata["generation"];
}
