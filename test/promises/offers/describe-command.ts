/**
 * Describes the definition of a command and of those below it. Hidden flags are not in the manual.
 * Hidden commands count, because the previous operator's pods run them with the new image.
 */
import type { Command } from "commander";
import type { Facts } from "../support/facts.ts";

export function describeCommand(command: Command, name: string, facts: Facts = {}): Facts {
  const words = command.registeredArguments;
  const mandatory = command.options.filter((option) => option.mandatory);
  facts[name] = {
    wordsMin: words.filter(({ required }) => required).length,
    wordsMax: words.some(({ variadic }) => variadic) ? Number.MAX_SAFE_INTEGER : words.length,
    ...(mandatory.length > 0 && { mandatory: mandatory.map(({ long }) => long) }),
  };
  for (const option of command.options.filter(({ hidden }) => !hidden)) {
    const value = option.required ? "value" : option.optional ? "optional value" : "no value";
    for (const flag of [option.short, option.long]) {
      if (flag !== undefined) facts[`${name} ${flag}`] = value;
    }
    const flag = `${name} ${option.long ?? option.short}`;
    for (const choice of option.argChoices ?? []) facts[`${flag} ${choice}`] = "choice";
    if (option.envVar !== undefined) facts[`${flag}: variable`] = option.envVar;
    // Numbers and their text mean the same on a command line.
    const preset = [option.defaultValue as unknown].flat().join();
    if (preset !== "") facts[`${flag}: default`] = preset;
  }
  for (const child of command.commands) {
    for (const word of [child.name(), ...child.aliases()])
      describeCommand(child, `${name} ${word}`, facts);
  }
  return facts;
}
