#!/usr/bin/env -S node --max-semi-space-size=8 --v8-pool-size=1
/**
 * The `ensemble` command. It takes over the standard streams before it loads the rest, because
 * merely importing `node:util` opens standard error.
 */
import "../system/node-floor.ts";
import { sharePipes } from "../system/process/share-pipes.ts";

const pipes = sharePipes();
const { runCommand } = await import("./run-command.ts");
await runCommand(pipes);
