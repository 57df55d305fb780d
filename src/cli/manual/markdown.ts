/** The pieces of Markdown that the command reference is made of. */

export function table(heading: readonly string[], rows: readonly string[]): string {
  return [row(...heading), row(...heading.map(() => "---")), ...rows].join("\n");
}

export function row(...cells: readonly string[]): string {
  return `| ${cells.map((cell) => escape(cell).replaceAll("|", "\\|")).join(" | ")} |`;
}

export function code(text: string): string {
  return `\`${text}\``;
}

/** Keeps Markdown from taking plain text for a tag or for emphasis. */
export function escape(text: string): string {
  return text.startsWith("`") ? text : text.replace(/[<*]|\b_/gu, "\\$&");
}
