/** The addresses of members, from a configuration and the servers that the user has named. */
import { expect, test } from "vitest";
import { parseMembership } from "../../src/admin/parse-words.ts";
import { chooseConfig, listMembers, placeSeeds, type Seed } from "../../src/admin/place-members.ts";
import { parseConnectString } from "../../src/client/index.ts";
import { formatAddress } from "../../src/base/addresses.ts";

function seed(server: string, id: number | null = null, ...lines: string[]): Seed {
  const text = lines.map((line, at) => (line.includes("=") ? line : `server.${at + 1}=${line}`));
  const address = parseConnectString(server).servers[0]!;
  return { address, id, config: parseMembership(text.join("\n")) };
}

function place(seeds: Seed[], isSecure = false): string[] {
  const config = chooseConfig(seeds);
  const members = config === null ? [] : listMembers(config, seeds, isSecure);
  return placeSeeds(
    { members, config },
    seeds,
    (a, b) => formatAddress(a) === formatAddress(b),
  ).map(
    ({ id, address, isPortAssumed, isForeign, isIdGuessed }) =>
      `${isIdGuessed === true ? "any" : (id ?? "?")} ${address === null ? "none" : formatAddress(address)}` +
      `${isPortAssumed === true ? " assumed" : ""}${isForeign === true ? " foreign" : ""}`,
  );
}

test("a wildcard or loopback client address becomes the server's own host", () => {
  const lines = ["0.0.0.0:1:2;2181", "b:1:2;0.0.0.0:2182", "c:1:2;127.0.0.1:2183", "d:1:2;e:2184"];
  expect(place([seed("a", 1, ...lines)])).toEqual(["1 a:2181", "2 b:2182", "3 c:2183", "4 e:2184"]);
});

test("lines without a client port get the seed's port, as do plain ports under TLS", () => {
  expect(place([seed("a:99", 1, "a:1:2", "b:1:2")])).toEqual(["1 a:99", "2 b:99 assumed"]);
  const secure = seed("a:2281", 1, "a:1:2;2181", "b:1:2;2181");
  expect(place([secure], true)).toEqual(["1 a:2281", "2 b:2281 assumed"]);
});

test("on one host no port is assumed, and the last seed is the last member", () => {
  const lines = ["h:1:2", "h:3:4", "h:5:6"];
  expect(place([seed("h:11", 1, ...lines)])).toEqual(["1 h:11", "2 none", "3 none"]);
  const seeds = [seed("h:12"), seed("h:11", 1, ...lines), seed("h:13", 3, ...lines)];
  expect(place(seeds)).toEqual(["1 h:11", "2 h:12", "3 h:13"]);
});

test("on one host, silent seeds are the members without an address, in any order", () => {
  const first = seed("h:11", 1, "h:1:2", "h:3:4", "h:5:6");
  expect(place([first, seed("h:13"), seed("h:12")])).toEqual(["1 h:11", "any h:13", "any h:12"]);
  expect(place([first, seed("h:13")])).toEqual(["1 h:11", "any h:13", "3 none"]);
});

test("a server with a copied id does not replace the one that has the ports", () => {
  const at = (port: number, id: number) => seed(`h:${port}`, id, "h:1:2", "h:3:4", "h:5:6");
  const seeds = [at(11, 1), at(12, 2), { ...at(13, 2), lacksPort: true }];
  expect(place(seeds)).toEqual(["1 h:11", "2 h:12", "3 h:13"]);
});

test("the newest configuration counts, and another ensemble's server stands apart", () => {
  const [old, grown] = [seed("a", 1, "a:1:2;2181"), ["a:1:2;2181", "b:1:2;2181", "version=5"]];
  const seeds = [old, seed("x", 1, "x:1:2;2181", "version=9"), seed("b", 2, ...grown)];
  expect(place(seeds)).toEqual(["1 a:2181", "2 b:2181", "1 x:2181 foreign"]);
});

test("without a configuration the members are the seeds, each once", () => {
  expect(place([seed("a"), seed("b", 2), seed("a:2181")])).toEqual(["? a:2181", "2 b:2181"]);
});

test("a server that has added its own line is no member while a quorum serves without it", () => {
  const lines = ["a:1:2", "b:1:2", "c:1:2"];
  const sizeWith = (mode: string | null, version: number) =>
    chooseConfig([
      { ...seed("d", 4, ...lines, "d:1:2:observer", `version=${version}`), report: { mode: null } },
      { ...seed("a", 1, ...lines, `version=${version}`), report: { mode, historyId: "h" } },
    ] as Seed[])?.servers.size;
  expect([sizeWith("follower", 5), sizeWith(null, 5), sizeWith("leader", 0)]).toEqual([3, 4, 4]);
});
