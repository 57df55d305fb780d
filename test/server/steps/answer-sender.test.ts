import { EventEmitter } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Stream } from "../../../src/base/index.ts";
import { AnswerSender, LONG_ANSWERS_MAX } from "../../../src/server/steps/answer-sender.ts";
import { StepRunner } from "../../../src/server/steps/index.ts";

const READER_MS_MAX = 1000;
const KIB = "x".repeat(1024);
/** The parts of one piece. */
const PIECE = 64;

/** Reads nothing until it is told to. */
class SlowReader extends EventEmitter {
  destroyed = false;
  isEnded = false;
  text = "";

  write(text: string): boolean {
    this.text += text;
    return false;
  }

  end(text: string): void {
    this.text += text;
    this.isEnded = true;
  }

  destroy(): void {
    this.destroyed = true;
    this.emit("close");
  }
}

function setUp() {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] });
  onTestFinished(() => void vi.useRealTimers());
  const clock = { monotonicMs: () => Date.now(), wallMs: () => 0 };
  const sender = new AnswerSender(new StepRunner(clock), clock, READER_MS_MAX);
  return (count: number, part: string | null = KIB, kind = "dump") => {
    const state = { made: 0, isReleased: false, reader: new SlowReader() };
    function* text(): Stream<string> {
      try {
        while (state.made < count) {
          state.made += 1;
          yield part ?? undefined;
        }
      } finally {
        state.isReleased = true;
      }
    }
    return Object.assign(state, { sent: sender.send(text(), state.reader, kind) });
  };
}

async function settle(): Promise<void> {
  for (let turn = 0; turn < 10; turn++) await nextTurn();
}

test("an answer is made no faster than it is read", async () => {
  const answer = setUp()(2 * PIECE + 1);
  for (const made of [PIECE, 2 * PIECE]) {
    await settle();
    expect(answer.made).toBe(made);
    answer.reader.emit("drain");
  }
  await answer.sent;
  expect([answer.reader.isEnded, answer.reader.text]).toEqual([true, KIB.repeat(2 * PIECE + 1)]);
});

test("the gathering ends when the reader is gone", async () => {
  const answer = setUp()(1e6, null);
  await nextTurn();
  answer.reader.destroy();
  await answer.sent;
  expect([answer.made <= 10_000, answer.isReleased]).toEqual([true, true]);
});

test("a reader is cut off when its waits add up to the limit", async () => {
  const { reader, sent } = setUp()(10 * PIECE);
  for (const isCut of [false, false, true]) {
    await settle();
    vi.advanceTimersByTime(READER_MS_MAX * 0.4);
    expect(reader.destroyed).toBe(isCut);
    reader.emit("drain");
  }
  await sent;
});

test("long answers wait for each other, in order, and short ones do not", async () => {
  const send = setUp();
  const stalled = Array.from({ length: LONG_ANSWERS_MAX }, () => send(10 * PIECE));
  const [gone, first, second] = [send(10 * PIECE), send(10 * PIECE), send(20_000, null)];
  await send(PIECE - 1).sent;
  await settle();
  expect([first.reader.text, second.made]).toEqual(["", 5000]);
  gone.reader.destroy();
  await gone.sent;
  await settle();
  expect([gone.isReleased, first.reader.text]).toEqual([true, ""]);
  stalled[0]!.reader.destroy();
  await settle();
  expect([first.reader.text.length, second.made]).toEqual([PIECE * KIB.length, 5000]);
  first.reader.destroy();
  await second.sent;
  expect(second.reader.isEnded).toBe(true);
});

test("stalled readers of one kind of answer do not hold up another kind", async () => {
  const send = setUp();
  for (let count = 0; count <= LONG_ANSWERS_MAX; count++) send(10 * PIECE);
  await settle();
  const [state, dump] = [send(6000, null, "member_state"), send(6000, null)];
  await state.sent;
  expect([state.reader.isEnded, dump.reader.isEnded]).toEqual([true, false]);
});
