/** The page Overview in Chromium, on three real servers. Each test leaves them to the next one. */
import { appendFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { EnsembleClient } from "../../../src/client/index.ts";
import { formatHex } from "../../../src/wire/index.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { connect } from "../../support/strict-client.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import {
  PHONE,
  describeInBrowser,
  expectAccessible,
  expectNotCutOff,
  expectText,
  holdCalls,
  openPage,
  takePicture,
} from "./support/browser.ts";
import { ConsoleProcess } from "./support/console-process.ts";
import { editConfig } from "./support/edit-config.ts";

const patient = { interval: 200 };

const region = (page: Page, name: string) => page.getByRole("region", { name });
const row = (page: Page, id: number) => page.getByRole("row", { name: `Server ${id} ` });
const measured = (values: readonly (number | null)[] = []) => values.filter(Boolean).length;

/** Returns the picture of the first plot. */
const drawing = (page: Page) => page.evaluate("document.querySelector('canvas')?.toDataURL()");

/** Counts the pixels of the first plot that have the colour of the first member. */
const inkOf = (page: Page) =>
  page.evaluate<number>(`(() => {
    const canvas = document.querySelector("canvas");
    if (canvas === null) return 0;
    const colour = getComputedStyle(document.querySelector(".overview-swatch")).color;
    const wanted = colour.match(/\\d+/g);
    const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
    const isNear = (at) => wanted.every((part, index) => Math.abs(data[at + index] - part) < 4);
    return data.filter((_, at) => at % 4 === 0 && isNear(at)).length;
  })()`);

describeInBrowser("the overview", () => {
  let ensemble: TestEnsemble;
  let adminPorts: number[];
  let site: ConsoleProcess;
  let clients: EnsembleClient[];
  let load: Promise<unknown>;
  let isLoading = true;

  const ask = async (id: number, command: string, init?: RequestInit) => {
    const response = await fetch(
      `http://127.0.0.1:${adminPorts[id - 1]}/commands/${command}`,
      init,
    );
    return { status: response.status, ...((await response.json()) as object) };
  };
  const view = (of = site) => of.call("overview", { events: 1000 });

  /** Works until the tests end it, or for five minutes. */
  const work = async (client: EnsembleClient, index: number): Promise<void> => {
    const path = await client.create(`/orders-${index}`, "");
    for (let round = 0; isLoading && round < 3000; round++) {
      const reads = Array.from({ length: 4 + 5 * index }, () => client.getData(path));
      await Promise.allSettled([client.setData(path, "top secret"), ...reads, delay(100)]);
    }
  };

  beforeAll(async () => {
    // No election starts by itself, however busy the machine is.
    const config = { syncLimit: 600, initLimit: 600, "admin.enableServer": true };
    ensemble = await TestEnsemble.layOut(3, { ...config, maxSessionTimeout: 120_000 });
    adminPorts = await findFreePorts(3);
    // With their client ports in these lines, one server leads the console to the others.
    const serverLines = ensemble.ids.map((id) => {
      const { client, quorum, election } = ensemble.member(id).ports;
      return `server.${id}=127.0.0.1:${quorum}:${election};127.0.0.1:${client}`;
    });
    for (const id of ensemble.ids) {
      await appendFile(ensemble.member(id).zooCfgPath, `admin.serverPort=${adminPorts[id - 1]}\n`);
      editConfig(ensemble, id, ...serverLines);
      await ensemble.startServer(id);
    }
    await ensemble.whenLed(ensemble.ids);
    await ensemble.whenServing();
    clients = await Promise.all(ensemble.ids.map((id) => connect(ensemble.connectString([id]))));
    load = Promise.all(clients.map(work));
    site = await ConsoleProcess.start(ensemble.connectString());
  });

  afterAll(async () => {
    isLoading = false;
    await site.stop();
    await ensemble.dispose();
  });

  test("the plots have a past at first sight, and move in both themes", async () => {
    const writes = async () => {
      const samples = (await ask(1, "samples")) as { write_p99_ms?: (number | null)[] };
      return measured(samples.write_p99_ms);
    };
    await expect.poll(writes, patient).toBeGreaterThanOrEqual(3);
    const { lines, missing } = (await view()).plots;
    expect(missing).toEqual([]);
    for (const [first] of [lines.requests, lines.writeMs, lines.syncMs]) {
      expect(measured(first?.values)).toBeGreaterThanOrEqual(2);
    }
    const page = await openPage(site, "/");
    await expectText(region(page, "State"), /Healthy\s+The ensemble is serving: 3 of 3 voters/u);
    await expectText(
      row(page, await ensemble.whenLed()),
      /leader\s+healthy\s+0\s+[\d.]+ m?s\s+1\s+3\./u,
    );
    await expectText(page.getByRole("figure", { name: "Requests" }), /Server 1\s+[1-9]/u);
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme });
      await expect.poll(() => inkOf(page), patient).toBeGreaterThan(0);
    }
    const before = await drawing(page);
    await expect.poll(() => drawing(page), patient).not.toBe(before);
    await expectAccessible(page);
  });

  test("the size of the tree, the load and the checks need no right to values", async () => {
    const looker = await ConsoleProcess.start(ensemble.connectString(), "--no-values");
    onTestFinished(() => looker.stop());
    const page = await openPage(looker, "/");
    const size = /^Znodes\s+8\s+Ephemeral\s+0\s+Data size\s+\d+ B\s+Data memory\s+\d/u;
    await expectText(region(page, "Tree size"), size);
    await page.getByRole("link", { name: "Load" }).click();
    await expectText(region(page, "Paths"), /\/orders-2\s+[1-9]/u);
    await expectText(region(page, "Clients"), formatHex(clients[2]!.sessionId));
    await page.getByLabel("Pause").check();
    await expectAccessible(page);
    await takePicture(page, "load");
    await page.setViewportSize(PHONE.viewport);
    await expectNotCutOff(region(page, "Clients").locator(".wide"));
    await expectAccessible(page);
    await page.getByRole("link", { name: "Checks" }).click();
    await expectText(region(page, "Findings"), /warning voters.*The loss of host.*Fix: /su);
    await expectText(region(page, "Passed"), "too-large");
    await expectAccessible(page);
    const answers = await Promise.all([looker.call("load", {}), looker.call("checks", {})]);
    expect(JSON.stringify(answers)).not.toContain("top secret");
  });

  test("a link of the Load page keeps the focus and its session when the rows move", async () => {
    const page = await openPage(site, "/load");
    const sessions = clients.map(({ sessionId }) => formatHex(sessionId));
    await expect.poll(async () => (await site.call("load", {})).clients.length).toBeGreaterThan(2);
    const load = await site.call("load", {});
    const rows = load.clients.filter(({ session }) => sessions.includes(session));
    let shown = rows;
    await page.route("**/api/load", (route) => {
      return route.fulfill({
        body: `${JSON.stringify({ result: { ...load, clients: shown } })}\n`,
      });
    });
    const links = region(page, "Clients").getByRole("link");
    const show = async (order: typeof rows): Promise<void> => {
      shown = order;
      await expect.poll(() => links.allInnerTexts()).toEqual(order.map(({ session }) => session));
    };
    for (const { session } of rows) {
      await show(rows);
      await links.filter({ hasText: session }).focus();
      await show(rows.toReversed());
      expect(await page.evaluate("document.activeElement.textContent")).toBe(session);
    }
  });

  test.for([
    ["load", "Paths"],
    ["clients", "Requests/s"],
    ["settings", "maxSessionTimeout"],
  ] as const)("the page of %s says that its data is old while it hangs", async ([call, text]) => {
    const page = await openPage(site, `/${call}`);
    await page.clock.install();
    await page.reload();
    const main = page.getByRole("main");
    await expectText(main, text);
    expect(await main.innerText()).not.toContain("out of date");
    const release = await holdCalls(page, call);
    const later = async (): Promise<string> => {
      await page.clock.fastForward(30_000);
      return main.innerText();
    };
    await expect.poll(later).toMatch(/The data below is out of date. Last updated \d/u);
    release();
    await expect.poll(() => main.innerText()).not.toContain("out of date");
  });

  test("an event without an exact time shows since when it may have happened", async () => {
    const noon = Date.UTC(2026, 0, 2, 12);
    const event = { id: 1, ms: noon, tone: "bad", text: "Server 9: not running" };
    const events = [{ ...event, id: 2, earliestMs: noon - 50_000 }, event];
    const body = `${JSON.stringify({ result: { ...(await view()), events } })}\n`;
    const page = await openPage(site, "/");
    await page.route("**/api/overview", (route) => route.fulfill({ body }));
    const items = region(page, "Events").getByRole("listitem");
    await expectText(items.first(), /12:00:00.*it happened after 2 Jan 2026, 11:59:10/su);
    await expectText(items.last(), /12:00:00\s+Server 9: not running$/u);
  });

  test("the admin commands refuse bad numbers, and name changed keys without values", async () => {
    for (const command of ["samples?seconds=901", "samples?seconds=0", "events?after=-1"]) {
      expect(await ask(1, command)).toMatchObject({
        status: 400,
        error: expect.stringMatching(/^(seconds|after): expected .*, found /u) as unknown,
      });
    }
    const { last } = (await ask(1, "events")) as { last?: number };
    await appendFile(ensemble.member(1).zooCfgPath, "maxClientCnxns=4321\n");
    await ask(1, "reload", { method: "POST", headers: { authorization: "ip" } });
    const { events } = (await ask(1, `events?after=${last}`)) as { events?: { kind: string }[] };
    expect(events?.map(({ kind }) => kind)).not.toContain("started");
    expect(events?.find(({ kind }) => kind === "settings")).toEqual({
      id: expect.any(Number) as unknown,
      time_ms: expect.any(Number) as unknown,
      kind: "settings",
      applied: ["maxClientCnxns"],
      awaiting_restart: [],
    });
  });

  test("the leadership goes to the chosen member, after a confirmation", async () => {
    const leader = await ensemble.whenLed();
    const [other, target] = (await ensemble.followers()) as [number, number];
    const page = await openPage(site, "/", { viewport: { width: 1280, height: 800 } });
    await page.getByRole("button", { name: "Transfer leadership…" }).click();
    await page.getByRole("radio", { name: `Server ${target}` }).check();
    await expectAccessible(page);
    expect(await ensemble.whenLed()).toBe(leader);
    const cancel = page.getByRole("button", { name: "Cancel" });
    expect(await cancel.count()).toBe(1);
    const release = await holdCalls(page, "handOver");
    await page.getByRole("button", { name: `Transfer to server ${target}` }).click();
    await expectText(page.getByRole("dialog"), /does not cancel it\.\s+Close/u);
    expect(await cancel.count()).toBe(0);
    release();
    await expectText(row(page, target), "leader");
    expect(await ensemble.whenLed()).toBe(target);
    const moved = `ada transferred leadership from server ${leader} to ${target}`;
    await expectText(region(page, "Events"), moved);
    await expectText(region(page, "State"), "Healthy");
    await takePicture(page, "overview");
    await expect(site.call("handOver", { leader, target: other })).rejects.toMatchObject({
      code: "conflict",
      message: `The leader is now server ${target}, not ${leader}`,
    });
    await expect(site.call("handOver", { leader: target, target: 9 })).rejects.toMatchObject({
      code: "notFound",
    });
    isLoading = false;
    await load;
    await Promise.all(clients.map((client) => client.close()));
  });

  test("a frozen member has its own row, and the others stay current", async () => {
    const hasty = await ConsoleProcess.start(ensemble.connectString(), "-t", "1000");
    onTestFinished(() => hasty.stop());
    const [frozen, other] = (await ensemble.followers()) as [number, number];
    const rowOf = async (id: number) => (await view(hasty)).members[id - 1];
    await expect.poll(() => rowOf(frozen), patient).toMatchObject({ id: frozen, problem: null });
    await ensemble.pause(frozen);
    onTestFinished(() => ensemble.resume(frozen));
    await expect.poll(() => rowOf(frozen), patient).toMatchObject({ problem: "frozen" });
    const client = await connect(ensemble.connectString([other]));
    await expect.poll(() => rowOf(other), patient).toMatchObject({ problem: null, clients: 1 });
    await client.close();
  });

  test("advice and new checks leave out a dead server, although -s has only that one", async () => {
    const [dead] = (await ensemble.followers()) as [number];
    const lone = await ConsoleProcess.start(ensemble.connectString([dead]));
    onTestFinished(() => lone.stop());
    await expect.poll(async () => (await view(lone)).state, patient).toBe("well");
    const before = await lone.call("checks", {});
    expect(before.command).toBe(`ensemble doctor -s ${ensemble.connectString([dead])}`);
    await ensemble.kill(dead);
    const after = await lone.call("checks", {});
    expect(after.errors).toBeGreaterThan(before.errors);
    const others = ensemble.connectString(ensemble.ids.filter((id) => id !== dead));
    await expect
      .poll(async () => (await view(lone)).next.at(-1), patient)
      .toContain(`run 'ensemble doctor -s ${others}'`);
    expect((await lone.call("checks", {})).command).toBe(`ensemble doctor -s ${others}`);
    await ensemble.startServer(dead);
    await ensemble.whenServing();
  });

  test("a phone shows a killed leader, its return, and the end of all servers", async () => {
    const page = await openPage(site, "/", PHONE);
    const [state, events] = [region(page, "State"), region(page, "Events")];
    await expectText(state, "Healthy");
    await page.getByRole("button", { name: "Show older events" }).click();
    const [killed, rest] = [await ensemble.whenLed(), await ensemble.followers()];
    await ensemble.kill(killed);
    const leader = await ensemble.whenLed(rest);
    await expectText(state, /Degraded.*2 of 3 voters are in sync: one more failure stops it/su);
    await expectText(state, new RegExp(`What to do next\\s+Start server ${killed} `, "u"));
    await expectText(row(page, killed), "not running");
    await expectText(row(page, leader), "leader");
    await expectText(events, `Server ${killed}: not running`);
    await expectText(
      events,
      new RegExp(`Server ${leader} started an election: .*server ${killed}`, "u"),
    );
    await expectText(events, new RegExp(`Server ${leader} is leader in epoch [3-9]`, "u"));
    await expectAccessible(page);

    await ensemble.startServer(killed);
    await expectText(events, `Server ${killed} is back`);
    const starts = async () => {
      return (await view()).events.filter(({ text }) => text === `Server ${killed} started`);
    };
    await expect.poll(starts, patient).toHaveLength(2);
    await ensemble.kill([killed, leader]);
    await expectText(state, /Down.*it has no leader, and 1 of 3 servers responded/su);
    await ensemble.kill(rest.filter((id) => id !== leader));
    await expectText(state, /Down.*no server responds/su);
    const last = await view();
    expect((await site.call("checks", {})).state).toBe("down");
    expect(await site.call("load", {})).toMatchObject({ serving: 0, paths: [] });
    for (const { values } of last.plots.lines.writeMs) expect(measured(values)).toBeGreaterThan(0);
    expect(JSON.stringify(last)).not.toContain("top secret");
    await expectAccessible(page);

    await site.stop();
    await expectText(state, /Unknown\s+Last updated/u);
    await expectAccessible(page);
  });
});
