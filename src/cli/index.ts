/** Public API of `cli/`: single commands, for tests and the manual. See also `program.ts`. */
export { registerBackup } from "./backup/command.ts";
export { registerBlame } from "./blame/command.ts";
export { registerCompletion } from "./completion/command.ts";
export { registerDecrypt } from "./decrypt/command.ts";
export { registerDocs } from "./docs/command.ts";
export { registerDoctor } from "./doctor/command.ts";
export { registerInspect } from "./inspect/command.ts";
export { describeProgram } from "./manual/command.ts";
export { registerMirror } from "./mirror/command.ts";
export { registerRecover } from "./recover/command.ts";
export { registerRestore } from "./restore/command.ts";
export { registerRunbook } from "./runbook/command.ts";
export { registerServer } from "./server/command.ts";
export type { CommandDeps } from "./shared/output/command-deps.ts";
export { registerShell } from "./shell/command.ts";
export { registerSubtree } from "./subtree/command.ts";
