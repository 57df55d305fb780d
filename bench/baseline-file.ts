/** The figures that a guard has recorded, by the names of rows. */
import { readFileSync, writeFileSync } from "node:fs";

export class BaselineFile<Figure> {
  /** From the root of the checkout. */
  readonly name: string;
  readonly #url: URL;

  constructor(name: string) {
    this.name = name;
    this.#url = new URL(`../${name}`, import.meta.url);
  }

  read(): Readonly<Record<string, Figure>> {
    return JSON.parse(readFileSync(this.#url, "utf8")) as Record<string, Figure>;
  }

  /** Replaces the figures of these rows, and keeps the others. */
  record(figures: Readonly<Record<string, Figure>>): void {
    writeFileSync(this.#url, `${JSON.stringify({ ...this.read(), ...figures }, null, 2)}\n`);
  }
}
