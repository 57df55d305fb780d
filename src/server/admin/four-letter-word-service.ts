/**
 * Handles four-letter words on the client port. It recognises a word by its four bytes, checks
 * whether the word is allowed (`4lw.commands.whitelist`), sends the answer, and closes the
 * connection. A long answer is sent in pieces at the client's pace, within limits on its size and
 * time.
 */
import { assert, type Logger, type Stepped, type Stream } from "../../base/index.ts";
import { FOUR_LETTER_WORDS } from "../../config/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { WordOutcome } from "../clients/framed-socket.ts";
import { AnswerSender } from "../steps/index.ts";
import { rightsOfWord } from "./caller-of.ts";
import { withCappedTimeouts } from "./connection-report.ts";
import { answerFourLetterWord, type WordAnswer } from "./four-letter-words.ts";
import type { Readiness } from "./readiness.ts";
import { asksForDetails, asksForTenants, formatDetails, formatTenants } from "./server-details.ts";
import type { ServerFacts } from "./server-facts.ts";
import type { TraceMask } from "./trace-mask.ts";

/** The bytes that a telnet client sends when its user interrupts it. */
const TELNET_CLOSE = "\xff\xf4\xff\xfd";
/** ClickHouse sends some of these for `system.zookeeper_info`. */
const KEEPER_WORDS = new Set(
  "apiv clrs csnp ftfl jmdp jmep jmfp jmst lgif lgrq pfev rcfg rclc rcvr rqld ydld".split(" "),
);
const TRACE_MASK_BYTES = 8;

/** Limits of one answer: a longer text is truncated, a client that reads for longer is cut off. */
const ANSWER_LENGTH_MAX = 16 * 1024 * 1024;
const ANSWER_TIME_MAX_MS = 10_000;
/** Maximum number of answers that are being made in steps, or wait for that. */
const STEPPED_ANSWERS_MAX = 100;
/** No word reads more of the bytes after it. */
const REST_BYTES_MAX = 16;

type Answer = WordAnswer | Promise<Stepped<string>>;

export class FourLetterWordService {
  readonly #facts: ServerFacts;
  readonly #traceMask: TraceMask;
  readonly #readiness: Readiness;
  readonly #logger: Logger;
  readonly #sender: AnswerSender;
  #steppedAnswers = 0;

  constructor(facts: ServerFacts, traceMask: TraceMask, readiness: Readiness, logger: Logger) {
    this.#facts = facts;
    this.#traceMask = traceMask;
    this.#readiness = readiness;
    this.#logger = logger;
    this.#sender = new AnswerSender(facts.steps, facts.clock, ANSWER_TIME_MAX_MS);
  }

  /** Handles the first four bytes of a connection; `rest` has the bytes received after them. */
  answer(connection: ClientConnection, word: string, rest: Buffer): WordOutcome {
    if (word === TELNET_CLOSE) {
      connection.destroy();
      return "word";
    }
    if (KEEPER_WORDS.has(word)) {
      connection.socket.end(`${word} is not executed because only ClickHouse Keeper has it.\n`);
      return "word";
    }
    if (!FOUR_LETTER_WORDS.has(word)) return "frame";
    const isAllowed = this.#facts.config.live.fourLetterWords.has(word);
    if (isAllowed && word === "stmk" && rest.length < TRACE_MASK_BYTES) return "more";
    // A client such as `echo ruok | nc` closes its side before the answer is ready.
    connection.socket.allowHalfOpen = true;
    connection.count.received(0);
    const kept = Buffer.from(rest.subarray(0, REST_BYTES_MAX));
    const ask = (): Answer =>
      isAllowed
        ? this.#ask(connection, word, kept)
        : `${word} is not executed because it is not in the whitelist.\n`;
    this.#send(connection, word, ask).catch((error: unknown) => {
      this.#logger.warn("Four-letter word failed", { word, error });
      connection.socket.destroy();
    });
    return "word";
  }

  #ask(caller: ClientConnection, word: string, rest: Buffer): Answer {
    this.#logger.debug("Four-letter word", { word });
    if (word === "stmk") {
      this.#traceMask.value = rest.readBigInt64BE(0);
      return String(this.#traceMask.value);
    }
    if (word === "srvr" && asksForDetails(rest)) return this.#askForDetails(caller, rest);
    const answer = answerFourLetterWord(word, this.#facts, this.#traceMask, caller);
    const hasMore = word === "cons" && asksForDetails(rest) && this.#facts.mode !== null;
    if (!hasMore || answer instanceof Promise) return answer;
    const rights = rightsOfWord(this.#facts, caller);
    return withCappedTimeouts(answer, this.#facts.connectionsAt(caller), rights);
  }

  async #askForDetails(caller: ClientConnection, rest: Buffer): Promise<Stepped<string>> {
    const facts = this.#facts;
    await facts.health?.measure();
    return facts.steps.call(() => {
      const rights = rightsOfWord(facts, caller);
      const answer = answerFourLetterWord("srvr", facts, this.#traceMask, caller);
      assert(typeof answer === "string", "The answer to srvr comes at once");
      const text = answer + formatDetails(facts, this.#readiness.causes(), rights, caller);
      return asksForTenants(rest) ? after(text, formatTenants(facts, rights)) : text;
    });
  }

  async #send(
    { socket, frames }: ClientConnection,
    word: string,
    ask: () => Answer,
  ): Promise<void> {
    const answer = await this.#facts.steps.call<Stepped<string>>(ask);
    if (typeof answer === "string") {
      socket.end(answer);
    } else if (this.#steppedAnswers >= STEPPED_ANSWERS_MAX) {
      socket.end(`${word} is not executed because too many are in progress; try again\n`);
    } else {
      this.#steppedAnswers += 1;
      // A caller that waits for its answer is not idle.
      frames.suspendIdleTimeout();
      try {
        await this.#sender.send(truncate(answer), socket, word);
        if (!socket.destroyed) frames.end();
      } finally {
        this.#steppedAnswers -= 1;
      }
    }
    // Answers count as sent packets, too. There are no statistics while the server reads its disk.
    const statistics = this.#facts.parts?.clients.statistics;
    if (statistics !== undefined) statistics.sent += 1;
  }
}

function* after(start: string, text: Stepped<string>): Stream<string> {
  yield start;
  yield* text;
}

function* truncate(text: Stepped<string>): Stream<string> {
  let length = 0;
  for (const part of text) {
    yield part;
    length += part?.length ?? 0;
    if (length <= ANSWER_LENGTH_MAX) continue;
    yield "\nOutput truncated\n";
    return;
  }
}
