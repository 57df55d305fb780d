/**
 * Measures the console in Chromium on loopback: the first paint, the size of the scripts, the
 * frames while 10,000 values change each second, and a node with a million children.
 *
 *     npm run bench -- console
 */
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import type { Browser, Page } from "playwright-core";
import { readConsolePage } from "../src/console/read-page.ts";
import { launchBrowser } from "../test/integration/console/support/chromium.ts";
import { ConsoleProcess } from "../test/integration/console/support/console-process.ts";
import {
  connectTo,
  createNodes,
  pathOf,
  portOf,
  printFigure,
  quantile,
  secondsOf,
  withServer,
} from "./large-tree.ts";
import { readProcessUsage } from "./process-usage.ts";
import { encodeSetData } from "./raw-frames.ts";
import type { Side } from "./side.ts";
import { openWorkspace } from "./workspace.ts";

const LOADS = 15;
const FRAME_SECONDS = 10;
const changing = { nodes: 10_000, valueBytes: 20, directories: 1 };
const million = { nodes: 1_000_000, valueBytes: 20, directories: 1 };

interface Bench {
  readonly side: Side;
  readonly site: ConsoleProcess;
  readonly browser: Browser;
}

/** Each page has its own profile, so nothing is cached. */
async function openEmptyPage(browser: Browser): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  page.setDefaultTimeout(120_000);
  // A user's browser runs already. This lets its processes finish their start.
  await sleep(1000);
  return page;
}

async function visit(page: Page, { origin, token }: ConsoleProcess, path: string): Promise<void> {
  await page.goto(`${origin}/tree${path}#token=${token}`);
  await page.locator('[role="treeitem"][aria-selected="true"]').waitFor();
}

async function firstPaintMs(page: Page): Promise<number> {
  const paint = "performance.getEntriesByName('first-contentful-paint')[0]?.startTime";
  return Number(await (await page.waitForFunction(paint)).jsonValue());
}

async function measurePaint({ site, browser }: Bench): Promise<void> {
  const paints: number[] = [];
  const floors: number[] = [];
  const rows: number[] = [];
  for (let load = 0; load < LOADS; load++) {
    const page = await openEmptyPage(browser);
    await page.addInitScript(`new MutationObserver(() => {
      if (document.querySelector('[role="treeitem"]')) window.rowsMs ??= performance.now();
    }).observe(document, { childList: true, subtree: true })`);
    await visit(page, site, "");
    paints.push(await firstPaintMs(page));
    rows.push(await page.evaluate<number>("rowsMs"));
    await page.close();
    const plain = await openEmptyPage(browser);
    await plain.goto(`${site.origin}/assets/missing`);
    floors.push(await firstPaintMs(plain));
    await plain.close();
  }
  printFigure(`first paint, median of ${LOADS}`, quantile(paints, 0.5), "ms", 200);
  printFigure("the same for two words of plain text", quantile(floors, 0.5), "ms");
  printFigure("logged in, and the tree is shown", quantile(rows, 0.5), "ms");
}

async function measureFrames({ side, site, browser }: Bench, pxPerFrame: number): Promise<void> {
  const page = await openEmptyPage(browser);
  await visit(page, site, pathOf(5000, changing));
  const writer = await connectTo(portOf(side));
  const watching = page.evaluate<{ gaps: number[]; updates: number }>(`new Promise((resolve) => {
    const tree = document.querySelector('[role="tree"]');
    const gaps = [];
    let [first, last, updates] = [0, 0, 0];
    new MutationObserver(() => updates++).observe(tree, { characterData: true, subtree: true });
    requestAnimationFrame(function count(now) {
      if (last > 0) gaps.push(now - last);
      [first, last] = [first || now, now];
      tree.scrollTop += ${pxPerFrame};
      if (now - first < ${FRAME_SECONDS * 1000}) requestAnimationFrame(count);
      else resolve({ gaps, updates });
    });
  })`);
  const seconds = await secondsOf(async () => {
    for (let round = 0; round < FRAME_SECONDS; round++) {
      const value = Buffer.from(`{"round":${round}}`);
      const write = (at: number): Buffer => encodeSetData(1, pathOf(at, changing), value);
      await Promise.all([writer.succeedAll(changing.nodes, write), sleep(1000)]);
    }
  });
  const { gaps, updates } = await watching;
  const how = pxPerFrame === 0 ? "at rest" : "scrolling";
  printFigure(`${how}: changed values`, (changing.nodes * FRAME_SECONDS) / seconds, "/s");
  printFigure(`${how}: updates of the rows`, updates / FRAME_SECONDS, "/s");
  printFigure(`${how}: frames, of 60`, gaps.length / FRAME_SECONDS, "/s");
  printFigure(`${how}: p99 between two frames`, quantile(gaps, 0.99), "ms");
  await Promise.all([page.close(), writer.close()]);
}

async function measureMillion({ site, browser }: Bench): Promise<void> {
  const page = await openEmptyPage(browser);
  const opening = await secondsOf(() => visit(page, site, pathOf(777_777, million)));
  printFigure("open a million children at one of them", opening, "s");
  const jump = await secondsOf(async () => {
    await page.locator('[role="tree"]').press("End");
    await page.getByText(pathOf(999_999, million).slice(4)).waitFor();
  });
  printFigure("jump to the last one", jump, "s");
  printFigure("the console's memory", readProcessUsage(site.child.pid ?? 0).rssBytes / 1e6, "MB");
}

function printScripts(): void {
  const scripts = Object.entries(readConsolePage()).filter(([name]) => name.endsWith(".js"));
  const kB = (sizeOf: (code: string) => number): number =>
    scripts.reduce((sum, [, code]) => sum + sizeOf(code), 0) / 1000;
  printFigure(
    "all scripts, as sent (gzip)",
    kB((code) => gzipSync(code).length),
    "kB",
    100,
  );
  printFigure(
    "all scripts, unpacked",
    kB((code) => Buffer.byteLength(code)),
    "kB",
  );
}

const baseFolder = openWorkspace().folder;

async function withConsole(shape: typeof million, use: (bench: Bench) => Promise<void>) {
  await withServer({ baseFolder }, async (side) => {
    await createNodes(side, shape);
    await using browser = await launchBrowser();
    const site = await ConsoleProcess.start(`127.0.0.1:${portOf(side)}`);
    await use({ side, site, browser }).finally(() => site.stop());
  });
}

printScripts();
await withConsole(changing, async (bench) => {
  await measurePaint(bench);
  await measureFrames(bench, 0);
  await measureFrames(bench, 10);
});
await withConsole(million, measureMillion);
