/**
 * Handles four-letter words on the client port. It recognises a word by its four bytes, checks
 * whether the word is allowed (`4lw.commands.whitelist`), sends the answer, and closes the
 * connection. A long answer is sent in pieces at the client's pace, within limits on its size and
 * time.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { assert, type Logger } from "../../base/index.ts";
import { FOUR_LETTER_WORDS } from "../../config/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { WordOutcome } from "../clients/framed-socket.ts";
import type { ClientSocket } from "../net/client-socket.ts";
import { rightsOfWord } from "./caller-of.ts";
import { withCappedTimeouts } from "./connection-report.ts";
import { answerFourLetterWord, type WordAnswer } from "./four-letter-words.ts";
import type { Readiness } from "./readiness.ts";
import { asksForDetails, formatDetails, formatTenants } from "./server-details.ts";
import type { ServerFacts } from "./server-facts.ts";
import type { TraceMask } from "./trace-mask.ts";

/** The bytes that a telnet client sends when its user interrupts it. */
const TELNET_CLOSE = "\xff\xf4\xff\xfd";
/** ClickHouse sends some of these for `system.zookeeper_info`. */
const KEEPER_WORDS = new Set(
  "apiv clrs csnp ftfl jmdp jmep jmfp jmst lgif lgrq pfev rcfg rclc rcvr rqld ydld".split(" "),
);
const TRACE_MASK_BYTES = 8;

/** Characters of a long answer that are collected before they are sent. */
const CHUNK_LENGTH = 64 * 1024;
/** Limits of one long answer: a longer text is truncated, a client that takes longer is cut off. */
const ANSWER_LENGTH_MAX = 16 * 1024 * 1024;
const ANSWER_TIME_MAX_MS = 10_000;
/** Maximum number of long answers that are sent at the same time. */
const LONG_ANSWERS_MAX = 4;

export class FourLetterWordService {
  readonly #facts: ServerFacts;
  readonly #traceMask: TraceMask;
  readonly #readiness: Readiness;
  readonly #logger: Logger;
  #longAnswers = 0;

  constructor(facts: ServerFacts, traceMask: TraceMask, readiness: Readiness, logger: Logger) {
    this.#facts = facts;
    this.#traceMask = traceMask;
    this.#readiness = readiness;
    this.#logger = logger;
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
    const ask = (): WordAnswer =>
      isAllowed
        ? this.#ask(connection, word, rest)
        : `${word} is not executed because it is not in the whitelist.\n`;
    this.#send(connection.socket, word, ask).catch((error: unknown) => {
      this.#logger.warn("Four-letter word failed", { word, error });
      connection.socket.destroy();
    });
    return "word";
  }

  #ask(caller: ClientConnection, word: string, rest: Buffer): WordAnswer {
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

  async #askForDetails(caller: ClientConnection, rest: Buffer): Promise<string> {
    await this.#facts.health?.measure();
    const rights = rightsOfWord(this.#facts, caller);
    const answer = answerFourLetterWord("srvr", this.#facts, this.#traceMask, caller);
    assert(typeof answer === "string", "The answer to srvr comes at once");
    const details = formatDetails(this.#facts, this.#readiness.causes(), rights, caller);
    return answer + details + formatTenants(this.#facts, rest, rights);
  }

  async #send(socket: ClientSocket, word: string, ask: () => WordAnswer): Promise<void> {
    const answer = ask();
    if (typeof answer === "string") {
      socket.end(answer);
    } else if (answer instanceof Promise) {
      socket.end(await answer);
    } else if (this.#longAnswers >= LONG_ANSWERS_MAX) {
      socket.end(`${word} is not executed because too many are in progress; try again\n`);
    } else {
      this.#longAnswers += 1;
      try {
        await sendInChunks(socket, answer);
      } finally {
        this.#longAnswers -= 1;
      }
    }
    // Answers count as sent packets, too. There are no statistics while the server reads its disk.
    const statistics = this.#facts.parts?.clients.statistics;
    if (statistics !== undefined) statistics.sent += 1;
  }
}

/**
 * Sends `text` in pieces, with a turn of the event loop between them, and closes the connection.
 */
async function sendInChunks(socket: ClientSocket, text: Iterable<string>): Promise<void> {
  const timeout = setTimeout(() => socket.destroy(), ANSWER_TIME_MAX_MS);
  try {
    let piece = "";
    let length = 0;
    for (const part of text) {
      piece += part;
      if (piece.length < CHUNK_LENGTH) continue;
      length += piece.length;
      if (length > ANSWER_LENGTH_MAX) {
        piece += "\nOutput truncated\n";
        break;
      }
      await write(socket, piece);
      piece = "";
      if (socket.destroyed) return;
    }
    socket.end(piece);
  } finally {
    clearTimeout(timeout);
  }
}

async function write(socket: ClientSocket, piece: string): Promise<void> {
  if (socket.write(piece)) return nextTurn();
  await new Promise<void>((resolve) => {
    const resume = (): void => {
      socket.off("drain", resume).off("close", resume);
      resolve();
    };
    socket.once("drain", resume).once("close", resume);
  });
}
