/** `ensemble sessions` with more sessions than one answer holds, whose rates keep changing. */
import { expect, test } from "vitest";
import { bareSession } from "../../src/admin/actions/server-sessions.ts";
import { readSessionPages } from "../../src/cli/admin/read-session-pages.ts";
import { SessionPage, formatHex } from "../../src/wire/index.ts";

const TOTAL = 1200;

async function list(wanted = Infinity) {
  let calls = 0;
  const readPage: Parameters<typeof readSessionPages>[0] = (query, limit) => {
    calls += 1;
    const page = new SessionPage({ ...query, limit });
    for (let id = 1; id <= TOTAL; id++) {
      page.add({ ...bareSession(formatHex(BigInt(id))), perSecond: (id * (calls + 6)) % 101 });
    }
    const counts = { total: TOTAL, matching: TOTAL, unconnected: 0 };
    const notes = { gaps: [], manyWatches: { above: 0, sessions: 0 }, cannotEnd: null };
    const { sessions, next } = page;
    return Promise.resolve({ sessions, next, isComplete: true, ...counts, ...notes });
  };
  const query = { filter: "", sort: "requests", limit: wanted } as const;
  const { sessions } = await readSessionPages(readPage, query);
  return { sessions, calls };
}

test("a ranking of several pages has each session once, the busiest first", async () => {
  const { sessions } = await list();
  expect(new Set(sessions.map(({ id }) => id)).size).toBe(TOTAL);
  const rates = sessions.map(({ perSecond }) => perSecond ?? 0);
  expect(rates).toEqual(rates.toSorted((left, right) => right - left));
});

test("the top of a ranking takes one request", async () => {
  const { sessions, calls } = await list(2);
  expect([calls, ...sessions.map(({ perSecond }) => perSecond)]).toEqual([1, 100, 100]);
});
