/** Public API of `cli/`: functions that add the commands to a program. */
export { registerBackup } from "./backup.ts";
export { registerDecrypt } from "./decrypt.ts";
export { registerDoctor } from "./doctor.ts";
export { registerInspect } from "./inspect.ts";
export { registerMember } from "./member.ts";
export { registerMirror } from "./mirror.ts";
export { registerOperator } from "./operator.ts";
export { exitCodeOfRequest } from "./output/command-error.ts";
export type { CommandDeps } from "./output/command-deps.ts";
export { registerRecover } from "./recover.ts";
export { registerScripts } from "./scripts.ts";
export type { ScriptDeps } from "./scripts/script-deps.ts";
export type { ServeDeps } from "./serve.ts";
export { registerServer } from "./server.ts";
export { registerShell } from "./shell.ts";
export { registerStatus } from "./status.ts";
export { registerSubtree } from "./subtree.ts";
export { registerUp } from "./up.ts";
