/** Public API of `operator/adopt/`: plans the takeover of a running ZooKeeper ensemble. */
export { findRefusals } from "./find-blockers.ts";
export type { Finding } from "./finding.ts";
export { planAdoption, type Adoption, type Naming, type OldEnsemble } from "./plan-adoption.ts";
export { allowsTtlNodes, parseSettings, readOldServer, type Settings } from "./read-old-server.ts";
export { describeMigration, type DescribedStep } from "./stateful-set/describe-migration.ts";
export { findManagers } from "./stateful-set/find-managers.ts";
export { readMigration, type Migration } from "./stateful-set/migration-record.ts";
export { Migrator } from "./stateful-set/migrator.ts";
export type { Goal } from "./stateful-set/next-step.ts";
export { manifestOf } from "./stateful-set/own-objects.ts";
export { planMigration } from "./stateful-set/plan-migration.ts";
export { surveySet } from "./stateful-set/survey.ts";
