/** The commands of docs/start/local.md print what the page shows. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { writeEnsembleScript } from "../support/ensemble-script.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { Tutorial } from "../support/tutorial.ts";
import { allowExit } from "../support/processes/exit-watch.ts";
import { ANY_PORTS, CommandRun } from "./support/command-run.ts";

test("a reader starts, writes, watches, locks, kills the leader and undoes a deletion", async () => {
  const cwd = temporaryFolder();
  writeEnsembleScript(join(cwd, "bin"));
  // In place of `npm start`, which takes fixed ports.
  const up = new CommandRun(cwd, "up", "--data-dir", "data/quickstart", ...ANY_PORTS);
  const members = await up.members();
  const servers = members.map(({ port }) => `127.0.0.1:${port}`).join(",");
  const setup = [/127\.\S+/u, servers] as const;
  const page = new Tutorial("docs/start/local.md", { cwd, env: process.env, setup });
  await page.whenShown("start", () => up.output);
  await page.run("write");

  const watch = page.start("watch");
  await page.whenShown("watch", watch.output);
  expect(await page.start("change").exit).toBe(0);
  await page.whenShown("change", watch.output);
  await watch.stop();

  const alice = page.start("lock");
  await expect.poll(alice.output).toMatch(/^\d+\n/u);
  await page.repeat("contend", 124);

  // A starved machine may have had another election since the table was printed.
  const [, id] = [...up.output.matchAll(/^(?:Member )?(\d) +(?:is )?leader\b/gmu)].at(-1) ?? [];
  const leader = members.find((member) => String(member.id) === id);
  if (leader === undefined) throw new Error(`No leader: ${up.output}`);
  const from = up.output.length;
  allowExit("SIGKILL");
  expect(await page.start("kill", [/\d{3,}/u, String(leader.pid)]).exit).toBe(0);
  await page.whenShown("kill", () => up.output.slice(from));
  await up.match(/^Member \d is leader$/mu, from);
  await page.repeat("contend", 124);
  await alice.stop();
  await page.repeat("turn");

  await page.whenShown("archive", page.start("archive").output);
  await page.run("delete");
  const [undo = ""] = /ensemble export .*/u.exec(await page.repeat("blame")) ?? [];
  await page.run("undo", [/ensemble export .*/u, undo]);
  expect(page.unused).toEqual([]);
});
