/** The commands of the program. A process loads only the definition of the one that it runs. */
import type { Command } from "commander";
import type { ProgramDeps } from "./program-deps.ts";
import { memberDeps, operatorDeps, serverDeps, upDeps, withPrint } from "./serving-deps.ts";

type Register<Deps = ProgramDeps> = (program: Command, deps: Deps) => void;

/** The first words of the command lines that need a module, and how to load it. */
type Entry = readonly [words: readonly string[], load: () => Promise<Register>];

/** In the order of the help. */
const TABLE: readonly Entry[] = [
  [["up"], async () => adapt((await import("./up/command.ts")).registerUp, upDeps)],
  [["server"], async () => adapt((await import("./server/command.ts")).registerServer, serverDeps)],
  [
    ["container"],
    async () => adapt((await import("./container/command.ts")).registerContainer, withPrint),
  ],
  [["zk-server", "reload"], async () => (await import("./zk-server/command.ts")).registerZkServer],
  [["member"], async () => adapt((await import("./member/command.ts")).registerMember, memberDeps)],
  [
    ["operator"],
    async () => adapt((await import("./operator/command.ts")).registerOperator, operatorDeps),
  ],
  [["status", "top"], async () => (await import("./status/command.ts")).registerStatus],
  [
    ["sessions", "end-session", "transfer-leader", "rebalance"],
    async () => (await import("./admin/command.ts")).registerAdminCommands,
  ],
  [["console"], async () => (await import("./console/command.ts")).registerConsole],
  [["shell", "watch"], async () => (await import("./shell/command.ts")).registerShell],
  [
    ["lock", "elect", "run-once"],
    async () => (await import("./scripts/command.ts")).registerScripts,
  ],
  [["backup"], async () => (await import("./backup/command.ts")).registerBackup],
  [["restore"], async () => (await import("./restore/command.ts")).registerRestore],
  [["recover"], async () => (await import("./recover/command.ts")).registerRecover],
  [["rejoin"], async () => (await import("./rejoin/command.ts")).registerRejoin],
  [
    ["export", "import", "backup"],
    async () => (await import("./subtree/command.ts")).registerSubtree,
  ],
  [["changes"], async () => (await import("./changes/command.ts")).registerChanges],
  [["mirror"], async () => (await import("./mirror/command.ts")).registerMirror],
  [["doctor"], async () => (await import("./doctor/command.ts")).registerDoctor],
  [["runbook"], async () => (await import("./runbook/command.ts")).registerRunbook],
  [["inspect"], async () => (await import("./inspect/command.ts")).registerInspect],
  [["blame"], async () => (await import("./blame/command.ts")).registerBlame],
  [["decrypt"], async () => (await import("./decrypt/command.ts")).registerDecrypt],
  [["adopt"], async () => (await import("./adopt/command.ts")).registerAdopt],
  [["kubectl"], async () => (await import("./kubectl/command.ts")).registerKubectl],
  [["docs"], async () => (await import("./docs/command.ts")).registerDocs],
  [["completion"], async () => (await import("./completion/command.ts")).registerCompletion],
  [
    ["version", "--version", "-V"],
    async () => (await import("./version/command.ts")).registerVersion,
  ],
];

/**
 * Returns the functions that add the commands for a command line. A word that the table lacks gets
 * all of them, as the help, completion and the suggestion for a misspelled command require.
 */
export function loadCommands(firstWord = ""): Promise<Register[]> {
  const named = TABLE.filter(([words]) => words.includes(firstWord));
  return Promise.all((named.length > 0 ? named : TABLE).map(([, load]) => load()));
}

function adapt<Deps>(register: Register<Deps>, depsOf: (deps: ProgramDeps) => Deps): Register {
  return (program, deps) => register(program, depsOf(deps));
}
