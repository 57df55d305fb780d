/** Export, import and the page Backups in Chromium, on real servers with a running archiver. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import {
  FolderStore,
  createIdentity,
  createSource,
  findRanges,
  isEncrypted,
  openArchive,
  runArchiver,
  type ArchiverEvent,
} from "../../../src/backup/index.ts";
import type { EnsembleClient } from "../../../src/client/index.ts";
import type { ImportRequest } from "../../../src/console/api/imports.ts";
import { formatHex } from "../../../src/wire/index.ts";
import { connect } from "../../support/strict-client.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { eventually } from "../../support/eventually.ts";
import {
  PHONE,
  describeInBrowser,
  expectAccessible,
  expectNotCutOff,
  expectText,
  openPage,
  pauseForPicture,
  takePicture,
} from "./support/browser.ts";
import { ConsoleProcess } from "./support/console-process.ts";
import { finish } from "./support/finish-job.ts";

const IDENTITY = "6f1c2b9e-4d0a-4c57-9a3e-2b7d5e8f1a40";
const HOSTILE = "<img src=x onerror=alert(1)>\u202egnp.exe";

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const region = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
const counts = (...[created, changed, deleted, kept]: number[]) =>
  new RegExp(
    `^${created} to create\\s+${changed} to change\\s+${deleted} to delete\\s+${kept} to`,
    "u",
  );

async function confirm(page: Page, count: number, verb: string): Promise<void> {
  await page.getByLabel("Type that number").fill(String(count));
  await button(page, verb).click();
}

describeInBrowser("backups", () => {
  let folder: string;
  let ensemble: TestEnsemble;
  const stop = new AbortController();
  let archiving: Promise<void>;
  let client: EnsembleClient;
  let site: ConsoleProcess;
  const put = (path: string, data = "") => client.create(path, data, { parents: "persistent" });
  const read = async (path: string) => {
    await client.sync(path);
    return (await client.exists(path)) && (await client.getData(path)).data?.toString();
  };
  const untilArchived = async (): Promise<void> => {
    const [store, zxid] = [new FolderStore(folder), client.lastZxidSeen];
    await eventually("everything is archived", async () => {
      return findRanges(await openArchive(store, IDENTITY)).some(({ to }) => to.zxid >= zxid);
    });
  };
  const startAnother = async (servers: string, ...flags: string[]): Promise<ConsoleProcess> => {
    const other = await ConsoleProcess.start(servers, ...flags);
    onTestFinished(() => other.stop());
    return other;
  };
  const latest = (path: string): ImportRequest => {
    return {
      from: { kind: "backup", when: { kind: "latest" } },
      path,
      mode: "exact",
      counters: true,
    };
  };

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "archive-"));
    const config = {
      reconfigEnabled: true,
      extendedTypesEnabled: true,
      tickTime: 2000,
      "ensemble.id": IDENTITY,
    };
    ensemble = await TestEnsemble.start(2, config);
    const servers = ensemble.connectString();
    const begun = Promise.withResolvers<ArchiverEvent>();
    const clock = { wallMs: () => Date.now(), monotonicMs: () => performance.now() };
    const options = { store: new FolderStore(folder), name: "unused", sid: 900n, clock };
    archiving = runArchiver(
      { ...options, source: createSource({ servers, sid: options.sid }) },
      stop.signal,
      (event) => {
        if (event.kind === "following") begun.resolve(event);
      },
    );
    [client, site] = await Promise.all([
      connect(servers),
      ConsoleProcess.start(servers, "--archive", folder),
      begun.promise,
    ]);
  });

  afterAll(async () => {
    stop.abort();
    await Promise.all([site.stop(), client.close(), archiving]);
    await ensemble.dispose();
    rmSync(folder, { recursive: true, force: true });
  });

  test("a deleted subtree is found, compared without a change, and restored", async () => {
    await put("/billing/old-rates");
    await pauseForPicture(25_000);
    await client.delete("/billing/old-rates");
    const topics = ["orders", "payments", "refunds", "shipments"].map(
      (name) => `/kafka/topics/${name}`,
    );
    for (const topic of topics) await put(topic, '{"partitions":12,"replicas":3}');
    await pauseForPicture(70_000);
    await client.multi([...topics, "/kafka/topics"].map((path) => ({ type: "delete", path })));
    await pauseForPicture(30_000);
    await client.create("/kafka/controller", "2", { mode: "ephemeral" });
    await untilArchived();
    const page = await openPage(site, "/backups", { viewport: { width: 1280, height: 1140 } });
    await page.getByRole("radio", { name: /\/kafka\/topics 5 znodes.*by session 0x/u }).check();
    await button(page, "Compare").click();
    await expectText(region(page, "Comparison"), counts(5, 0, 0, 0));
    await expectText(region(page, "Archive"), IDENTITY);
    expect(await read("/kafka/topics")).toBeNull();
    expect(await button(page, "Restore").getAttribute("aria-disabled")).toBe("true");
    await expectAccessible(page);
    await takePicture(page, "backups");
    await confirm(page, 5, "Restore");
    await expectText(region(page, "Restore"), "Restored /kafka/topics: 5 created");
    expect(await read("/kafka/topics/refunds")).toBe('{"partitions":12,"replicas":3}');
    expect(await read("/kafka/controller")).toBe("2");
  });

  test("an undo has the writes between two deletions, and names what it keeps", async () => {
    const admin = await connect(ensemble.connectString());
    onTestFinished(() => admin.close());
    for (const path of ["/inv/tmp", "/inv/cfg", "/inv/limit", "/unrelated/a"])
      await put(path, "v1");
    await admin.deleteSubtree("/unrelated");
    await admin.delete("/inv/tmp");
    // After such a pause, the recursive deletion is another command.
    await sleep(2500);
    await client.setData("/inv/cfg", "v2");
    await put("/inv/order-7", "paid");
    await admin.deleteSubtree("/inv");
    await put("/inv/limit", "default");
    await untilArchived();
    const page = await openPage(site, "/backups");
    await page.getByRole("radio", { name: /^\/unrelated 2 znodes/u }).waitFor();
    await page.getByRole("radio", { name: /^\/inv 4 znodes/u }).check();
    expect(await page.getByLabel("Also delete").count()).toBe(0);
    await page.getByLabel("Continue sequence numbers").uncheck();
    await button(page, "Compare").click();
    await expectText(region(page, "Comparison"), counts(2, 0, 0, 2));
    await expectText(region(page, "Comparison"), "This keeps 1 existing znode whose value or ACL");
    const kept = page.getByRole("list", { name: "Kept differences" });
    await expectText(kept, /\/inv\/limit\s+now\s+default.*\s+backup\s+v1/u);
    await expectAccessible(page);
    await confirm(page, 2, "Restore");
    await expectText(region(page, "Restore"), /2 created.*Kept 1 existing .*: \/inv\/limit\./u);
    const paths = ["/inv/cfg", "/inv/order-7", "/inv/limit", "/unrelated", "/inv/tmp"];
    expect(await Promise.all(paths.map(read))).toEqual(["v2", "paid", "default", null, null]);
  });

  test("the list of deletions omits a restore's own writes, says when it is cut, and filters", async () => {
    for (let at = 0; at < 10; at++) {
      await put(`/many/n${at}`);
      await client.delete(`/many/n${at}`);
    }
    await put("/many/.keep");
    await untilArchived();
    await client.deleteSubtree("/many");
    const from = {
      kind: "backup",
      when: { kind: "before", zxid: formatHex(client.lastZxidSeen) },
    } as const;
    await untilArchived();
    const restore = { ...latest("/many"), from };
    const { fingerprint, changes } = await finish(site.call("compareImport", restore));
    expect(changes.map(({ type }) => type)).toContain("raise");
    await finish(site.call("importNodes", { ...restore, fingerprint }));
    await client.sync("/many");
    await untilArchived();
    const page = await openPage(site, "/backups");
    const filter = async (path: string): Promise<void> => {
      await page.getByLabel("Filter by path").fill(path);
      await page.keyboard.press("Enter");
    };
    await filter("/many/");
    await expectText(region(page, "Restore"), "omits 3 others");
    const list = page.getByRole("radiogroup", { name: "Deletions" });
    expect(await list.innerText()).not.toContain("/.n");
    await filter("/many/n0");
    await expectText(list, /^\/many\/n0\s+1 znode/u);
    expect(await region(page, "Restore").innerText()).not.toContain("omits");
    await filter("many");
    await expectText(page.getByRole("alert"), "path");
  });

  test("a time after the archive's end is not called the latest recovery point", async () => {
    const page = await openPage(site, "/backups");
    await page.getByLabel("A point in time").check();
    await expectText(region(page, "Restore"), "This is the latest recovery point.");
    await page.getByLabel("Time", { exact: true }).fill("2099-02-03T04:05:06");
    await expectText(region(page, "Restore"), "This time is after the end of the archive");
    expect(await region(page, "Restore").innerText()).not.toContain("latest recovery point");
  });

  /** Opens the import dialog with these lines, and compares. */
  const compareFile = async (page: Page, text: string): Promise<void> => {
    await button(page, "Import…").click();
    const file = { name: "nodes.jsonl", mimeType: "", buffer: Buffer.from(text) };
    await page.getByLabel("A file from").setInputFiles(file);
    await button(page, "Compare").click();
  };
  const exportFile = async (page: Page): Promise<string> => {
    const downloading = page.waitForEvent("download");
    await button(page, "Export").click();
    return readFileSync(await (await downloading).path(), "utf8");
  };

  test("on a laptop, the confirmation of a long import is in view", async () => {
    const paths = Array.from({ length: 20 }, (_, at) => `/long/n${at}`);
    for (const path of paths) await put(path, "old");
    const page = await openPage(site, "/tree/long", { viewport: { width: 1280, height: 800 } });
    const text = await exportFile(page);
    await Promise.all(paths.map((path) => client.setData(path, "new")));
    await compareFile(page, text);
    for (const control of [page.getByLabel("Type that number"), button(page, "Import")]) {
      const { x, y, width, height } = (await control.boundingBox())!;
      const centre = [x + width / 2, y + height / 2] as const;
      const isOnTop = await control.evaluate(
        (own, at) => own === document.elementFromPoint(...at),
        centre,
      );
      expect([isOnTop, y + height < 800]).toEqual([true, true]);
    }
    await expectAccessible(page);
    await confirm(page, 20, "Import");
    await expectText(page.getByRole("dialog"), "Imported /long: 0 created, 20 changed");
  });

  test("export and import keep containers and TTLs, or say that the file lacks them", async () => {
    await put("/typed");
    await client.create("/typed/box", "", { mode: "container" });
    await client.create("/typed/lease", "", { mode: "persistentWithTtl", ttlMs: 3_600_000 });
    const page = await openPage(site, "/tree/typed");
    const text = await exportFile(page);
    await client.deleteSubtree("/typed", { keepRoot: true });
    await compareFile(page, text);
    await confirm(page, 2, "Import");
    await expectText(page.getByRole("dialog"), "Imported /typed: 2 created");
    await button(page, "Close").click();
    expect(await exportFile(page)).toMatch(/"kind":"container".*\n.*"kind":"ttl","ttlMs":3600000/u);

    await client.deleteSubtree("/typed", { keepRoot: true });
    await compareFile(page, text.replace('"kinds":true', '"kinds":false'));
    await expectText(
      region(page, "Comparison"),
      "Container and TTL znodes are created as persistent",
    );
  });

  test("an export comes back as Windows saves it, and a stale plan is refused", async () => {
    await put("/shop/limits", '{"ordersPerMinute":600}');
    await put(`/shop/${HOSTILE}`, "<script>alert(1)</script>");
    const page = await openPage(site, "/tree/shop");
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      button(page, "Export").click(),
    ]);
    expect(download.suggestedFilename()).toBe("shop.jsonl");
    await expectText(region(page, "Znode"), "Exported 3 znodes.");
    const text = readFileSync(await download.path(), "utf8");
    await client.setData("/shop/limits", '{"ordersPerMinute":6}');
    await client.delete(`/shop/${HOSTILE}`);
    await put("/shop/newer");

    await button(page, "Import…").click();
    const upload = async (buffer: Buffer): Promise<void> => {
      await page
        .getByLabel("A file from")
        .setInputFiles({ name: "shop.jsonl", mimeType: "", buffer });
      await button(page, "Compare").click();
    };
    await upload(Buffer.from(text.replace('"persistent"', '"lasting"')));
    await expectText(page.getByRole("alert"), `'shop.jsonl', line 2: 'kind' is "lasting"`);
    await page.getByLabel("Also delete").check();
    await upload(Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le"));
    const comparison = region(page, "Comparison");
    await expectText(comparison, counts(1, 1, 1, 1));
    await expectText(
      comparison,
      /now\s+\{"ordersPerMinute":6\}.*\s+after\s+\{"ordersPerMinute":600\}/u,
    );
    await expectText(comparison, String.raw`/shop/<img src=x onerror=alert(1)>\u{202e}gnp.exe`);
    await expectText(comparison, "<script>alert(1)</script>");
    await expectAccessible(page);

    await client.setData("/shop/limits", '{"ordersPerMinute":7}');
    await confirm(page, 3, "Import");
    await expectText(page.getByRole("alert"), "Nothing was written");
    expect([await read("/shop/newer"), await read(`/shop/${HOSTILE}`)]).toEqual(["", null]);
    await button(page, "Compare").click();
    await confirm(page, 3, "Import");
    await expectText(page.getByRole("dialog"), "Imported /shop: 1 created, 1 changed, 1 deleted");
    expect(await read("/shop/limits")).toBe('{"ordersPerMinute":600}');
    expect(await read("/shop/newer")).toBeNull();
    await expect.poll(() => site.log).toMatch(/Change made.*importNodes.*ada.*shop\.jsonl/u);

    const from = { kind: "file", name: "shop.jsonl" } as const;
    const copy = { ...latest("/copy"), from, content: Buffer.from(text).toString("base64") };
    const { fingerprint } = await finish(site.call("compareImport", copy));
    await site.call("importNodes", { ...copy, fingerprint });
    expect(await read("/copy/limits")).toBe('{"ordersPerMinute":600}');
  });

  test("on a phone, a backup is made, and everything goes back to it", async () => {
    await put(`/mail/${HOSTILE}`, "x".repeat(300));
    const boxes = Array.from({ length: 8 }, (_, index) => `/mail/box-${index}`);
    for (const box of boxes) await put(box);
    const page = await openPage(site, "/backups", PHONE);
    await button(page, "Back up now…").click();
    await button(page, "Back up").click();
    await expect.poll(() => region(page, "Base backups").getByRole("row").count()).toBe(3);
    await client.setData(`/mail/${HOSTILE}`, `${"x".repeat(299)}y`);
    await client.multi(boxes.map((path) => ({ type: "delete", path })));
    await page.getByLabel("A base backup").check();
    await page.getByLabel("Everything").check();
    await page.getByLabel("Also overwrite").check();
    await button(page, "Compare").click();
    await expectText(region(page, "Comparison"), /now\s+…x+y 300 B\s+after\s+…x+ 300 B/u);
    await expectAccessible(page);
    await button(page, "Next").click();
    await expectText(region(page, "Comparison"), /\/mail\/box-7.*9 to 9 of 9/su);
    await confirm(page, 9, "Restore");
    await expectText(region(page, "Restore"), "Restored /: 8 created, 1 changed");
    expect(await read(`/mail/${HOSTILE}`)).toBe("x".repeat(300));

    await expect(site.call("compareImport", latest("/zookeeper"))).rejects.toThrow("reserved path");
    await page.getByLabel("A point in time").check();
    await page.getByLabel("Time", { exact: true }).fill("2001-02-03T04:05:06");
    await button(page, "Compare").click();
    await expectText(page.getByRole("alert"), "The archive begins at");
    await expectAccessible(page);
  });

  test("no recovery target makes a narrow phone scroll sideways", async () => {
    await put(`/narrow/${"n".repeat(80)}`);
    await client.delete(`/narrow/${"n".repeat(80)}`);
    await untilArchived();
    const page = await openPage(site, "/backups", {
      ...PHONE,
      viewport: { width: 320, height: 640 },
      locale: "en-US",
      timezoneId: "America/Los_Angeles",
    });
    await page.getByLabel("Filter by path").fill("/narrow");
    await button(page, "Search").click();
    await expectText(page.getByRole("radiogroup", { name: "Deletions" }), /^\/narrow/u);
    for (const way of ["Just before a deletion", "A point in time", "A base backup"]) {
      await page.getByLabel(way).check();
      for (const name of ["Archive", "Base backups", "Restore"]) {
        await expectNotCutOff(region(page, name));
      }
      await expectAccessible(page);
    }
  });

  test("a console with a chroot sees only its own part of the archive", async () => {
    await put("/tenant/old/a", "1");
    await untilArchived();
    await client.multi(["/tenant/old/a", "/tenant/old"].map((path) => ({ type: "delete", path })));
    const [other] = await Promise.all([
      startAnother(`${ensemble.connectString()}/tenant`, "--archive", folder),
      untilArchived(),
    ]);
    const found = await finish(other.call("findDeletions", { hours: 1 }));
    expect(found).toMatchObject({ deletions: [{ path: "/old", nodeCount: 2 }], unlisted: 0 });
    const below = await finish(other.call("findDeletions", { hours: 1, path: "/old/a" }));
    expect(below).toEqual(found);
    const { zxid, lastZxid } = found.deletions[0]!;
    const from = { kind: "backup", when: { kind: "deletion", zxid, lastZxid } } as const;
    const undo = { ...latest("/old"), from };
    await expect(other.call("compareImport", undo)).rejects.toThrow("cannot delete znodes");
    const { changes } = await finish(other.call("compareImport", { ...undo, mode: "missing" }));
    expect(changes.map(({ path }) => path)).toEqual(["/old", "/old/a"]);
  });

  test("another ensemble's archive is used only by name, with a warning", async () => {
    const place = mkdtempSync(join(tmpdir(), "archive-"));
    onTestFinished(() => rmSync(place, { recursive: true }));
    const servers = ensemble.connectString();
    const [own, named] = await Promise.all([
      startAnother(servers, "--archive", place),
      startAnother(servers, "--archive", place, "--ensemble", "other"),
    ]);
    const store = new FolderStore(place);
    const objects = await new FolderStore(folder).list(`${IDENTITY}/base`);
    const firstBase = objects[0]!.name.replace(/[^/]*$/u, "");
    for (const { name } of objects.filter((object) => object.name.startsWith(firstBase))) {
      await store.create(name.replace(IDENTITY, "other"), [readFileSync(join(folder, name))]);
    }
    const warning = (text: string): unknown[] => [expect.stringContaining(text)];
    const nothing = { archive: null, bases: [], warnings: warning("only other archives: 'other'") };
    expect(await own.call("backups", {})).toMatchObject(nothing);
    await expect(own.call("compareImport", latest("/"))).rejects.toMatchObject({
      code: "notFound",
    });
    const foreign = { archive: "other", warnings: warning("the data of another ensemble") };
    expect(await named.call("backups", {})).toMatchObject(foreign);
    await expect(named.call("backUp", {})).rejects.toThrow("No backup was made");
  });

  test("a backup with a key encrypts a new archive, and never a plain one", async () => {
    const place = mkdtempSync(join(tmpdir(), "archive-"));
    onTestFinished(() => rmSync(place, { recursive: true }));
    const [key, empty] = [join(place, "key"), join(place, "archive")];
    await createIdentity(key);
    const [plain, sealed] = await Promise.all([
      startAnother(ensemble.connectString(), "--archive", folder, "--identity", key),
      startAnother(ensemble.connectString(), "--archive", empty, "--identity", key),
    ]);
    await expect(plain.call("backUp", {})).rejects.toThrow("The archive is not encrypted");
    expect(await isEncrypted(new FolderStore(folder))).toBe(false);

    await finish(sealed.call("backUp", {}));
    expect(await isEncrypted(new FolderStore(empty))).toBe(true);
    await put("/sealed", "later");
    await finish(sealed.call("backUp", {}));
    expect(await sealed.call("backups", {})).toMatchObject({ bases: { length: 2 } });
  });

  test("without an archive, the page says how to get one", async () => {
    const bare = await startAnother(ensemble.connectString());
    const page = await openPage(bare, "/backups");
    await expectText(
      page.getByRole("main"),
      `backup archive /backups -s ${ensemble.connectString()}`,
    );
    await expectAccessible(page);
    await expect(bare.call("compareImport", latest("/"))).rejects.toThrow("without --archive");
  });
});
