/** The audit file survives I/O errors and rotation without losing or repeating a record. */
import {
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  rmdirSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { openAuditFile } from "../../../src/server/audit/audit-file.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { withFailingCalls } from "../../support/failing-calls.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const UNWRITABLE = "Audit log cannot be written";

afterEach(() => vi.restoreAllMocks());

function openAudit(file: string) {
  const errors: string[] = [];
  const logger = { ...nullLogger, error: (message: string) => void errors.push(message) };
  const audit = openAuditFile({ file, clock: systemTimers, logger });
  const write = (operation: string) => audit.write({ operation, result: "success" });
  return { audit, errors, write };
}

function operationsIn(file: string): (string | undefined)[] {
  const lines = readFileSync(file, "utf8").split("\n").slice(0, -1);
  return lines.map((line) => /^.{23} INFO \S+ operation=(\w+)\tresult=success$/u.exec(line)?.[1]);
}

test("reports a file that cannot be opened, and writes the backlog once it can", async () => {
  const file = join(temporaryFolder(), "audit.log");
  mkdirSync(file);
  const { audit, errors, write } = openAudit(file);
  write("first");
  await expect.poll(() => errors).toEqual([UNWRITABLE]);
  write("second");
  rmdirSync(file);
  await expect.poll(() => operationsIn(file)).toEqual(["first", "second"]);
  await audit.close();
});

test("bounds the backlog and closes while the file stays unwritable", async () => {
  const { audit, errors, write } = openAudit(temporaryFolder());
  write("first");
  await expect.poll(() => errors).toEqual([UNWRITABLE]);
  for (let count = 0; count < 40; count++) write("x".repeat(1_000_000));
  await audit.close();
  expect(errors.slice(1)).toEqual([
    "Audit log is falling behind: records are being lost",
    "Audit log closed with unwritten records",
  ]);
});

test("completes a record that a full disk has cut", async () => {
  const file = join(temporaryFolder(), "audit.log");
  const handle = await open(file, "a");
  await handle.close();
  vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, "write")
    .mockImplementationOnce((buffer) => {
      writeFileSync(file, buffer.slice(0, 10));
      return Promise.resolve({ bytesWritten: 10, buffer });
    })
    .mockRejectedValueOnce(new Error("ENOSPC"));
  const { audit, errors, write } = openAudit(file);
  write("first");
  await expect.poll(() => errors).toEqual([UNWRITABLE]);
  write("second");
  await audit.close();
  expect(operationsIn(file)).toEqual(["first", "second"]);
});

test.each([
  ["drops the oldest file", [1, 2, 3, 4, 5, 6, 7, 8, 9, 10], "9"],
  ["resumes after an interruption", [1, 2, 3, 5, 6, 7, 8, 9, 10], "10"],
])("a rotation %s", async (_, numbers, oldest) => {
  const folder = temporaryFolder();
  const fileOf = (number: number | "") => join(folder, `audit${number}.log`);
  for (const number of ["" as const, ...numbers]) writeFileSync(fileOf(number), String(number));
  truncateSync(fileOf(""), 10_000_000);
  const { audit, write } = openAudit(fileOf(""));
  write("first");
  await audit.close();
  expect(operationsIn(fileOf(""))).toEqual(["first"]);
  expect([2, 10].map((number) => readFileSync(fileOf(number), "utf8"))).toEqual(["1", oldest]);
  expect(readdirSync(folder)).toHaveLength(11);
});

test("writes its whole backlog at once, so that it keeps up with long turns", async () => {
  const folder = temporaryFolder();
  const { calls } = await withFailingCalls(
    folder,
    () => false,
    () => {
      const { audit, write } = openAudit(join(folder, "audit.log"));
      for (let count = 0; count < 5000; count++) write("create");
      return audit.close();
    },
  );
  expect(calls.filter((call) => call.startsWith("write"))).toHaveLength(1);
});

const moveAway = (file: string): void => renameSync(file, `${file}.1`);

test.each<[string, (file: string) => void]>([
  ["renamed", moveAway],
  ["deleted", rmSync],
  ["truncated", truncateSync],
  [
    "renamed and created",
    (file) => {
      moveAway(file);
      writeFileSync(file, "");
    },
  ],
])("continues under its name after another program has %s it", async (_, rotate) => {
  const file = join(temporaryFolder(), "audit.log");
  const { audit, errors, write } = openAudit(file);
  write("first");
  await expect.poll(() => operationsIn(file)).toEqual(["first"]);
  // Lets the write finish, which a rename or deletion would overtake.
  await expect.poll(() => process.getActiveResourcesInfo()).not.toContain("FSReqPromise");
  rotate(file);
  write("second");
  await audit.close();
  expect({ errors, written: operationsIn(file) }).toEqual({ errors: [], written: ["second"] });
});

test.each<[string, (file: string) => void, string]>([
  ["repeats a write that a deletion has overtaken", rmSync, "audit.log"],
  [
    "repeats a write that a compression has overtaken",
    (file) => {
      moveAway(file);
      setTimeout(() => rmSync(`${file}.1`), 20);
    },
    "audit.log",
  ],
  ["does not repeat a write that a rename has overtaken", moveAway, "audit.log.1"],
])("%s", async (_, rotate, name) => {
  const folder = temporaryFolder();
  const file = join(folder, "audit.log");
  let writes = 0;
  const race = (call: string): boolean => {
    if (call.startsWith("write") && ++writes === 1) rotate(file);
    return false;
  };
  await withFailingCalls(folder, race, () => {
    const { audit, write } = openAudit(file);
    write("first");
    return audit.close();
  });
  expect(readdirSync(folder)).toEqual([name]);
  expect(operationsIn(join(folder, name))).toEqual(["first"]);
});

test("keeps a file open that is reached by a symbolic link", async () => {
  const folder = temporaryFolder();
  const [link, target] = [join(folder, "audit.log"), join(folder, "target")];
  symlinkSync(target, link);
  const { calls } = await withFailingCalls(
    folder,
    () => false,
    () => {
      const { audit, write } = openAudit(link);
      write("first");
      return audit.close();
    },
  );
  expect(calls.filter((call) => call.startsWith("open"))).toHaveLength(1);
  expect(operationsIn(target)).toEqual(["first"]);
});
