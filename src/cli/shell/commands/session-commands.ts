/** Commands for the shell itself: its connection, current node, history and events of watches. */
import { EnsembleError } from "../../../base/index.ts";
import { ZkError } from "../../../client/index.ts";
import { wordAt, usageError, type ShellCommand } from "../shell-command.ts";

export const connect: ShellCommand = {
  name: "connect",
  words: ["[host:port,…/chroot]"],
  run: async ({ session, show }, { words: [servers] }) => {
    await session.connect(servers);
    show({ servers: session.servers, sessionId: session.client.sessionId });
  },
};

export const close: ShellCommand = {
  name: "close",
  run: async ({ session, show }) => {
    await session.close();
    show({ state: session.state });
  },
};

export const quit: ShellCommand = {
  name: "quit",
  run: ({ session }) => {
    session.isOver = true;
  },
};

export const cd: ShellCommand = {
  name: "cd",
  words: ["[path]"],
  isStrict: true,
  run: async ({ client, session, show }, { words: [word = "/"] }) => {
    const path = session.resolve(word, "/");
    if ((await client.exists(path)) === null) throw ZkError.withCode("noNode", "go to", { path });
    session.currentPath = path;
    show({ path });
  },
};

export const pwd: ShellCommand = {
  name: "pwd",
  isLocal: true,
  run: ({ session, show }) => {
    show({ path: session.currentPath ?? "/" }, ({ path }) => [path]);
  },
};

export const history: ShellCommand = {
  name: "history",
  run: ({ session, show }) => {
    show({ lines: session.history }, ({ lines }) => lines.map((line, at) => `${at} - ${line}`));
  },
};

export const redo: ShellCommand = {
  name: "redo",
  words: ["number"],
  run: async ({ session, runLine }, args) => {
    const text = wordAt(args, 0);
    const line = /^\d+$/u.test(text) ? session.history[Number(text)] : undefined;
    if (line === undefined || Number(text) >= session.history.length - 1) {
      throw usageError(redo, `the history has no line '${text}' before this one`);
    }
    if (/^\s*redo\b/u.test(line)) throw new EnsembleError("usage", `Cannot redo '${line}'`);
    session.history[session.history.length - 1] = line;
    await runLine(line);
  },
};

export const printwatches: ShellCommand = {
  name: "printwatches",
  words: ["[on|off]"],
  run: ({ session, show }, { words: [text] }) => {
    if (text !== undefined) session.printsWatches = text === "on";
    show({ printwatches: session.printsWatches }, (result) =>
      text === undefined ? [`printwatches is ${result.printwatches ? "on" : "off"}`] : [],
    );
  },
};
