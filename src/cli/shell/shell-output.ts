/** The output of one command of the shell. Text from nodes is escaped on terminals. */
import type { WatchEvent, WatchEventType } from "../../client/index.ts";
import { escapeForTerminal } from "../../system/index.ts";
import type { Screen } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";
import { limitBacklog } from "./limit-backlog.ts";
import type { ShellContext, ShellSetting } from "./shell-context.ts";

export type ShellOutput = Pick<
  ShellContext,
  "isJson" | "show" | "printData" | "remark" | "progress" | "printEvent" | "limitBacklog"
>;

export function createOutput({ session, deps }: ShellSetting, flags: OutputFlags): ShellOutput {
  const { stdout, stderr } = deps;
  const output = new Output(flags, deps);
  const show: ShellOutput["show"] = (result, toText = () => []) => {
    output.result(result, (_, paint) =>
      toText(result).map((line) =>
        typeof line === "string" ? textFor(stdout, line) : paint(line[0], textFor(stdout, line[1])),
      ),
    );
  };
  return {
    isJson: output.isJson,
    progress: output.progress,
    limitBacklog: (path, print) => limitBacklog({ stdout, output }, path, print),
    show,
    printData: (data) => {
      if (!output.isJson) stdout.write(stdout.isTTY === true ? escapeForTerminal(data) : data);
    },
    remark: (line) => output.remark(textFor(stderr, line)),
    printEvent: (event: WatchEvent) => {
      // Do not report lost watches when the user closed the session.
      const shouldReport = event.type !== "watchLost" || session.isLost;
      if (!session.printsWatches || !shouldReport) return;
      show({ event: event.type, path: event.path }, () => formatEvent(event));
    },
  };
}

function textFor(screen: Screen, text: string): string {
  return screen.isTTY === true ? escapeForTerminal(Buffer.from(text)) : text;
}

const names: Readonly<Record<WatchEventType, string>> = {
  nodeCreated: "NodeCreated",
  nodeDeleted: "NodeDeleted",
  nodeDataChanged: "NodeDataChanged",
  nodeChildrenChanged: "NodeChildrenChanged",
  watchSet: "None",
  watchLost: "None",
};

function formatEvent({ type, path }: WatchEvent): string[] {
  const state = type === "watchLost" ? "Closed" : "SyncConnected";
  return ["", "WATCHER::", "", `WatchedEvent state:${state} type:${names[type]} path:${path}`];
}
