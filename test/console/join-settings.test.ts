import { expect, test } from "vitest";
import { joinSettings, type ReportedSettings } from "../../src/console/settings/join-settings.ts";

function reported(
  server: string,
  texts: Record<string, string>,
  more: Partial<ReportedSettings> = {},
): ReportedSettings {
  const values = Object.entries(texts).map(([key, text]) => [key, { text, source: null }] as const);
  return { server, values: new Map(values), warnings: [], risks: [], lack: null, ...more };
}

const find = (key: string, ...all: ReportedSettings[]) =>
  joinSettings(all).settings.find((setting) => setting.key === key);

test("a key that is set to its default is neither changed nor different", () => {
  const all = [reported("1", { maxClientCnxns: "60", tickTime: "500", minSessionTimeout: "1000" })];
  for (const key of ["maxClientCnxns", "minSessionTimeout"]) {
    expect(find(key, ...all, reported("2", { tickTime: "500" }))).toMatchObject({
      isChanged: false,
      differs: false,
      values: [{ servers: ["1", "2"] }],
    });
  }
});

test("servers differ in a limit, but not in their ports or in what one does not tell", () => {
  const one = reported("1", { snapCount: "500", clientPort: "1" });
  const two = reported("2", { clientPort: "2" });
  expect(find("snapCount", one, two)?.differs).toBe(true);
  expect(find("clientPort", one, two)).toMatchObject({ differs: false, values: [{}, {}] });
  expect(find("snapCount", one, { ...two, lack: "ZooKeeper" })?.differs).toBe(false);
});

test.each([
  "ensemble.encryption.keyFile",
  "ensemble.session.keyFile",
  "ensemble.tenants.file",
  "ssl.quorum.keyStore.location",
  "secureClientPort",
])("servers differ if one lacks %s, but not if each has its own", (key) => {
  const one = reported("1", { [key]: "1" });
  expect(find(key, one, reported("2", {}))?.differs).toBe(true);
  expect(find(key, one, reported("2", { [key]: "2" }))?.differs).toBe(false);
  expect(find(key, one, reported("2", {}, { lack: "ZooKeeper" }))?.differs).toBe(false);
});

test.each(["clientPort", "dynamicConfigFile", "dataLogDir", "admin.serverPort"])(
  "a server can do without %s",
  (key) => {
    expect(find(key, reported("1", { [key]: "1" }), reported("2", {}))?.differs).toBe(false);
  },
);

test.each([
  ["4lw.commands.whitelist", "ruok,mntr", "mntr, ruok,", false],
  ["4lw.commands.whitelist", "ruok,mntr", "ruok", true],
  ["ssl.enabledProtocols", "TLSv1.2,TLSv1.3", "TLSv1.3,TLSv1.2", false],
  ["ensemble.ssl.quorum.guests", "a,b", "b,a", false],
  ["group.1", "1:2:3", "3:1:2", false],
  // The server prefers the first suite.
  ["ssl.ciphersuites", "A,B", "B,A", true],
  ["observerMasterPort", "2191", "2192", true],
])("%s: '%s' beside '%s' is drift: %s", (key, one, other, differs) => {
  const setting = find(key, reported("1", { [key]: one }), reported("2", { [key]: other }));
  expect([setting?.differs, setting?.values.length]).toEqual([differs, differs ? 2 : 1]);
});

test("a warning of the parser goes to its key, and one about an unknown key to the top", () => {
  const of = (id: string) => {
    const warning = (code: string, line: number, key: string, remark: string) => {
      return { code, key, remark, message: `/etc/${id}/zoo.cfg:${line}: ${key}: ${remark}` };
    };
    const warnings = [
      warning("odd_value", 3, "snapCount", "'x' is no number: 5 is used"),
      warning("unknown_key", 4, "snapcont", "unknown key is ignored"),
    ];
    return reported(id, { snapCount: "5" }, { warnings });
  };
  const servers = ["1", "2"];
  expect(find("snapCount", of("1"), of("2"))?.warnings).toMatchObject([
    { text: "'x' is no number: 5 is used.", servers },
  ]);
  expect(joinSettings([of("1"), of("2")]).warnings).toMatchObject([
    { text: "zoo.cfg:4: snapcont: unknown key is ignored", servers },
  ]);
});

test("no description has the syntax of a link", () => {
  const docs = joinSettings([]).settings.map(({ doc }) => doc);
  expect(docs.filter((doc) => doc.includes("]("))).toEqual([]);
  expect(find("ensemble.clientWorkers")?.doc).toContain("use more cores");
});
