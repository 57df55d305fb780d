/**
 * The first build of 0.1.0 builds its commands only when it runs. Node.js loads this file before
 * it. The program then prints its definitions as facts, instead of parsing its arguments.
 */
import { createRequire } from "node:module";
import type * as Commander from "commander";
import { describeCommand } from "./describe-command.ts";

const { Command } = createRequire(process.argv[1]!)("commander") as typeof Commander;

Command.prototype.parseAsync = async function (this: Commander.Command) {
  const facts = describeCommand(this, "ensemble");
  await new Promise((resolve) => process.stdout.write(JSON.stringify(facts), resolve));
  return this;
};
