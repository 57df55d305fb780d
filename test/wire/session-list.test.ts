import { expect, test } from "vitest";
import { bareSession } from "../../src/admin/actions/server-sessions.ts";
import { SESSION_ORDERS, SessionPage, sortSessions } from "../../src/wire/index.ts";
import type { ListedSession, SessionQuery } from "../../src/wire/index.ts";

const sessions = Array.from({ length: 120 }, (_, index): ListedSession => {
  const figures = { watches: (index * 7) % 13, perSecond: (index % 5) / 10, ephemerals: index % 2 };
  const connection = { address: `10.0.0.${(index * 11) % 30}:4000`, serverId: index % 3 };
  return { ...bareSession(`0x${(index + 1).toString(16)}`), ...figures, ...connection };
});

function pageOf(all: readonly ListedSession[], query: SessionQuery): SessionPage {
  const page = new SessionPage(query);
  for (const session of all) page.add(session);
  return page;
}

const sorted = (sort: SessionQuery["sort"]) =>
  pageOf(sessions, { filter: "", sort, after: "", limit: 120 }).sessions;

test.each(SESSION_ORDERS)(
  "the joined pages of three servers by %s have each session once",
  (sort) => {
    const servers = [...Map.groupBy(sessions, ({ serverId }) => serverId).values()];
    const seen: ListedSession[] = [];
    for (let after: string | null = "", round = 0; after !== null && round < 20; round++) {
      const query: SessionQuery = { filter: "", sort, after, limit: 8 };
      const shares = servers.flatMap((own) => pageOf(own, { ...query, limit: 9 }).sessions);
      const page = pageOf(shares, query);
      seen.push(...page.sessions);
      after = page.next;
    }
    expect(new Set(seen).size).toBe(120);
    expect(seen).toEqual(sorted(sort));
    expect(sortSessions(sessions, sort)).toEqual(seen);
  },
);

test("addresses and ids sort as numbers, and high figures come first", () => {
  const hosts = sorted("address").map(({ address }) => Number(/(\d+):/u.exec(address!)?.[1]));
  expect(hosts).toEqual(hosts.toSorted((left, right) => left - right));
  expect(sorted("session")).toEqual(sessions);
  expect(sorted("watches")[0]?.watches).toBe(12);
  expect(sorted("requests")[0]?.perSecond).toBe(0.4);
});
