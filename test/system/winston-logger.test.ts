import { mkdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { createWinstonLogger } from "../../src/system/process/winston-logger.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { withFailingCalls } from "../support/failing-calls.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

test("createWinstonLogger() writes JSON lines with the fields of children to a file", async () => {
  const file = join(temporaryFolder(), "server.log");
  const logger = createWinstonLogger({ file, level: "info", isTerminal: false });
  logger.debug("Unseen");
  const child = logger.child({ server: "1", message: "kept apart" }).child({ peer: 2 });
  child.info("Session expired", { sessionId: 0x1000n, negative: -1n, level: "x" });
  child.error("Failed", {
    error: new Error("Broken", { cause: new TypeError("https://a.test?key") }),
  });
  await logger.close();
  const lines = readFileSync(file, "utf8").trimEnd().split("\n");
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
    {
      time: expect.stringMatching(/^\d{4}-\d{2}-\d{2}T/u),
      level: "info",
      message: "Session expired",
      server: "1",
      peer: 2,
      sessionId: "0x1000",
      negative: "0xffffffffffffffff",
    },
    expect.objectContaining({
      level: "error",
      message: "Failed",
      error: expect.objectContaining({
        message: "Broken",
        stack: expect.stringContaining("Broken"),
        cause: expect.objectContaining({ name: "TypeError", message: "https://a.test?***" }),
      }),
    }),
  ]);
});

function openLog() {
  const folder = temporaryFolder();
  const file = join(folder, "server.log");
  return {
    folder,
    file,
    open: () => createWinstonLogger({ file, level: "info", isTerminal: false }),
  };
}

test("logging during and after close() does not throw", async () => {
  const logger = openLog().open();
  const closing = logger.close();
  expect(() => logger.child({}).warn("During")).not.toThrow();
  await closing;
  expect(() => logger.warn("After")).not.toThrow();
});

test("a record with circular fields keeps its message", async () => {
  const { file, open } = openLog();
  const logger = open();
  const loop: Record<string, unknown> = {};
  loop["self"] = loop;
  logger.error("Circular", { error: new Error("Broken", { cause: loop }) });
  await logger.close();
  expect(readFileSync(file, "utf8")).toContain('"message":"Circular"');
});

test("the log file continues after a failed write", async () => {
  const { folder, file, open } = openLog();
  let writes = 0;
  const fails = (call: string): boolean => call.startsWith("write") && ++writes === 1;
  await withFailingCalls(folder, fails, async () => {
    const logger = open();
    logger.info("Delayed");
    await expect.poll(() => writes).toBeGreaterThan(0);
    logger.info("Written");
    await logger.close();
  });
  expect(readFileSync(file, "utf8")).toMatch(/^.*"Delayed".*\n.*"Written".*\n$/u);
});

test("the log file continues after it could not be reopened at a rotation", async () => {
  const { folder, file, open } = openLog();
  writeFileSync(file, "");
  truncateSync(file, 20 * 1024 * 1024 - 1);
  let opens = 0;
  const fails = (call: string): boolean => call.startsWith("open") && ++opens === 2;
  const { error } = await withFailingCalls(folder, fails, async () => {
    const logger = open();
    await vi.waitFor(() => {
      logger.info("Filler");
      expect(opens).toBeGreaterThan(1);
    }, DEADLINE_MS);
    logger.info("Written");
    await logger.close();
  });
  expect(error).toBeUndefined();
  expect(readFileSync(file, "utf8")).toContain('"Written"');
});

test("creates the file without a record, although another server creates its directory", async () => {
  const folder = join(temporaryFolder(), "logs");
  const file = join(folder, "server.log");
  const race = (call: string): boolean => {
    if (call.startsWith("mkdir")) mkdirSync(folder);
    return false;
  };
  await withFailingCalls(folder, race, async () => {
    await createWinstonLogger({ file, level: "info", isTerminal: false }).close();
  });
  expect(readFileSync(file, "utf8")).toBe("");
});
