import { expect, test } from "vitest";
import { advertisedAddressOf, parseServerConfig } from "../../src/config/index.ts";
import { parseServerLine } from "../../src/wire/index.ts";

const PORTS = "clientPort=2181\nensemble.externalPort=2183";
const KEY = "ensemble.advertisedAddress";

const parse = (...lines: string[]) =>
  parseServerConfig(["dataDir=/data", ...lines].join("\n"), "zoo.cfg", () => null);

function addressOf(sid: bigint, ...lines: string[]) {
  const server = parseServerLine(sid, "zk-a.corp.internal:2888:3888;2181");
  return advertisedAddressOf(parse(PORTS, ...lines).live.advertised, server);
}

test.for([
  ["zk{id}.example.com:2181", "zk7.example.com", 2181],
  ["{name}.example.com:2181", "zk-a.example.com", 2181],
  ["192.0.2.1:3218{id}", "192.0.2.1", 32187],
  ["[2001:db8::{id}]:2181", "2001:db8::7", 2181],
] as const)("the pattern %s gives any member an address", ([pattern, host, port]) => {
  expect(addressOf(7n, `${KEY}=${pattern}`)).toEqual({ host, port });
});

test("a member's own address overrides the pattern", () => {
  const lines = [`${KEY}=zk{id}:2181`, `${KEY}.2=other:1`];
  expect(addressOf(2n, ...lines)).toEqual({ host: "other", port: 1 });
  expect(addressOf(3n, ...lines)).toEqual({ host: "zk3", port: 2181 });
});

test("a member has no address without a setting, or if the pattern gives none", () => {
  expect(addressOf(1n)).toBeUndefined();
  expect(addressOf(1n, `${KEY}.2=other:1`)).toBeUndefined();
  expect(addressOf(101n, `${KEY}=zk:3218{id}`)).toBeUndefined();
});

test.for(["zk", "zk:0", "zk:65536", "{pod}.example.com:2181", "0.0.0.0:2181", "a:1,b:2", "::1:2"])(
  "%s is refused",
  (value) => {
    for (const key of [KEY, `${KEY}.1`]) {
      expect(() => parse(PORTS, `${key}=${value}`)).toThrow(`${key}: expected HOST:PORT`);
    }
  },
);

test.for([
  [`${PORTS}\n${KEY}.one=zk:2181`, "a server id at the end of the key"],
  [`clientPort=2181\n${KEY}=zk:2181`, "ensemble.externalPort to be set as well"],
  ["clientPort=2181\nensemble.externalPort=2181", "a further port besides clientPort"],
  ["clientPort=2181\nensemble.externalPort=8080", "another port than the quorum, election and"],
  ["ensemble.externalPort=2183", "a further port besides clientPort"],
  ["clientPort=2181\nensemble.externalPort=0", "from 1 to 65535"],
])("%j is refused", ([text = "", expected]) => {
  expect(() => parse(text)).toThrow(expected);
});

test.for([
  ["zk.example.com:2181", ["gives several members zk.example.com:2181"]],
  ["{name}.example.com:2181", ["gives several members 10.example.com:2181"]],
  ["zk{id}.example.com:2181", []],
] as const)("members must not share the address %s", ([pattern, remarks]) => {
  const servers = [1, 2, 3].map((id) => `server.${id}=10.0.0.${id}:2888:3888`);
  const lines = [
    "dataDir=/d",
    "initLimit=5",
    "syncLimit=2",
    ...servers,
    PORTS,
    `${KEY}=${pattern}`,
  ];
  const { warnings } = parseServerConfig(lines.join("\n"), "zoo.cfg", () => "1");
  expect(warnings.filter(({ key }) => key === KEY).map(({ remark }) => remark)).toEqual(remarks);
});
