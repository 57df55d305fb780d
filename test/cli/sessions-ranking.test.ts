/** `ensemble sessions` with more sessions than one answer holds, whose rates keep changing. */
import { expect, test, vi } from "vitest";
import { listClients } from "../../src/admin/actions/list-clients.ts";
import { bareSession } from "../../src/admin/actions/server-sessions.ts";
import { registerAdminCommands } from "../../src/cli/admin/command.ts";
import { SessionPage, formatHex, type ListedSession } from "../../src/wire/index.ts";
import { runCommands } from "./support/run-commands.ts";

vi.mock("../../src/admin/actions/list-clients.ts", { spy: true });
vi.mock("../../src/cli/admin/with-ensemble.ts", () => ({
  withEnsemble: (_flags: unknown, _deps: unknown, work: (scope: object) => unknown) => work({}),
}));

const TOTAL = 1200;

async function list(...flags: string[]): Promise<{ sessions: ListedSession[]; calls: number }> {
  let calls = 0;
  vi.mocked(listClients).mockImplementation((_, query, limit) => {
    calls += 1;
    const page = new SessionPage({ ...query, limit });
    for (let id = 1; id <= TOTAL; id++) {
      page.add({ ...bareSession(formatHex(BigInt(id))), perSecond: (id * (calls + 6)) % 101 });
    }
    const counts = { total: TOTAL, matching: TOTAL, unconnected: 0 };
    const notes = { gaps: [], manyWatches: { above: 0, sessions: 0 }, cannotEnd: null };
    const { sessions, next } = page;
    return Promise.resolve({ sessions, next, isComplete: true, ...counts, ...notes });
  });
  const words = ["sessions", "--json", "--sort", "requests", ...flags];
  const { lines } = await runCommands([registerAdminCommands], words);
  return { ...(JSON.parse(lines.join("")) as { sessions: ListedSession[] }), calls };
}

test("a ranking of several pages has each session once, the busiest first", async () => {
  const { sessions } = await list();
  expect(new Set(sessions.map(({ id }) => id)).size).toBe(TOTAL);
  const rates = sessions.map(({ perSecond }) => perSecond ?? 0);
  expect(rates).toEqual(rates.toSorted((left, right) => right - left));
});

test("the top of a ranking takes one request", async () => {
  const { sessions, calls } = await list("--limit", "2");
  expect([calls, ...sessions.map(({ perSecond }) => perSecond)]).toEqual([1, 100, 100]);
});
