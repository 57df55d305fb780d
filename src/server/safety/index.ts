/** Public API of `server/safety/`: the report of what a server leaves open. */
export { FileWatch } from "./file-watch.ts";
export { SAFETY_CODES, findRisks } from "./find-risks.ts";
export type { Finding } from "./safety-rule.ts";
export { Inheritance } from "./inheritance.ts";
export { needsCertificate } from "./port-rules.ts";
