/**
 * Queries one reachable server. A disabled four-letter word falls back to the admin port. If both
 * fail, the result is an `UnavailableFact` that says how to enable the word.
 */
import { askAdmin, askWord, hidesSessions } from "../../../admin/index.ts";
import type { AdminAddress, Failure, AdminName, AdminAnswer } from "../../../admin/index.ts";
import type { ServerAddress } from "../../../client/index.ts";
import { UnavailableFact, type Known } from "../facts.ts";
import type { GatherOptions } from "./gather-options.ts";

export const NOT_SERVING = new UnavailableFact("the server is not serving", "restore quorum first");

export class ServerQueries {
  readonly address: ServerAddress;
  readonly access: GatherOptions["access"];
  readonly #admin: Known<AdminAddress>;

  constructor(address: ServerAddress, admin: Known<AdminAddress>, access: GatherOptions["access"]) {
    this.address = address;
    this.access = access;
    this.#admin = admin;
  }

  async admin<Name extends AdminName>(command: Name): Promise<Known<AdminAnswer<Name>>> {
    if (this.#admin instanceof UnavailableFact) return this.#admin;
    const answer = await askAdmin(this.#admin, command, this.access);
    return answer.ok ? answer.value : missingOf(answer, `the admin command '${command}'`);
  }

  /** Asks with a word, or with an admin command if the word is disabled or hides sessions. */
  async word<Fact, Name extends AdminName>(
    [question, command]: readonly [string, Name],
    fromText: (text: string) => Fact,
    fromAdmin: (body: AdminAnswer<Name>) => Fact,
  ): Promise<Known<Fact>> {
    const answer = await askWord(this.address, question, this.access);
    const word = question.slice(0, 4);
    const isWithheld = answer.ok ? hidesSessions(answer.value) : answer.code === "notAllowed";
    const body = isWithheld ? await this.admin(command) : null;
    if (body !== null && !(body instanceof UnavailableFact)) return fromAdmin(body);
    if (answer.ok) return fromText(answer.value);
    if (body === NOT_SERVING) return NOT_SERVING;
    if (answer.code !== "notAllowed") return missingOf(answer, `'${word}'`);
    const remedy = `add ${word} to 4lw.commands.whitelist, or give --admin-port`;
    return new UnavailableFact(`the four-letter word '${word}' is disabled`, remedy);
  }

  /** Returns those of the words that are not in the whitelist. */
  async refused(words: readonly string[]): Promise<Known<string[]>> {
    const refused: string[] = [];
    for (const word of words) {
      const answer = await askWord(this.address, word, this.access);
      if (answer.ok || answer.code === "notServing") continue;
      if (answer.code !== "notAllowed") return missingOf(answer, `'${word}'`);
      refused.push(word);
    }
    return refused;
  }
}

function missingOf({ code, message }: Failure, question: string): UnavailableFact {
  if (code === "notServing") return NOT_SERVING;
  return new UnavailableFact(
    `${question} failed: ${message}`,
    "try again, with a longer --timeout",
  );
}
