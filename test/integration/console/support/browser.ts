/**
 * Chromium for tests of the console. A page fails its test if a script throws, if the browser
 * enforces the content security policy, or if it asks for anything outside the console.
 */
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import axe from "axe-core";
import type { Browser, BrowserContextOptions, Locator, Page } from "playwright-core";
import { afterAll, expect, onTestFinished } from "vitest";
import { DEADLINE_MS } from "../../../support/deadline.ts";
import { describeUnless } from "../../../support/describe-unless.ts";
import { CHROMIUM, launchBrowser } from "./chromium.ts";
import type { ConsoleAddress } from "./console-process.ts";

export const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };

let browser: Promise<Browser> | undefined;

/** Like `describe`, but skips the tests where Chromium is missing. */
export function describeInBrowser(name: string, body: () => void): void {
  const reason = existsSync(CHROMIUM)
    ? null
    : `needs Chromium as ${CHROMIUM}, or ENSEMBLE_CHROMIUM`;
  describeUnless(reason, name, () => {
    afterAll(async () => {
      await (await browser)?.close();
      browser = undefined;
    });
    body();
  });
}

/** Opens a page of the console in a browser profile of its own, and logs in if it has a token. */
export async function openPage(
  { origin, token }: Pick<ConsoleAddress, "origin" | "token">,
  path: string,
  options: BrowserContextOptions = {},
): Promise<Page> {
  const usual = { viewport: { width: 1280, height: 760 }, locale: "en-GB", timezoneId: "UTC" };
  const context = await (await (browser ??= launchBrowser())).newContext({ ...usual, ...options });
  context.setDefaultTimeout(DEADLINE_MS);
  const page = await context.newPage();
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(error.stack ?? error.message));
  page.on("request", (request) => {
    if (new URL(request.url()).origin !== origin) faults.push(`Request for ${request.url()}`);
  });
  page.on("console", (message) => {
    if (/Content.Security.Policy|Trusted/u.test(message.text())) faults.push(message.text());
  });
  onTestFinished(async () => {
    await context.close();
    expect(faults).toEqual([]);
  });
  await page.goto(`${origin}${path}${token === "" ? "" : `#token=${token}`}`);
  return page;
}

/** Waits until an element has the text. A failure shows the text that it has instead. */
export async function expectText(element: Locator, text: string | RegExp): Promise<void> {
  const read = async () => (await element.allInnerTexts()).join("\n");
  await expect.poll(read).toMatch(text);
}

/** Checks the page as it is now: WCAG 2.2 AA by axe in both themes, and no sideways scrolling. */
export async function expectAccessible(page: Page): Promise<void> {
  await page.evaluate(`if (!window.axe) { ${axe.source} }; 0`);
  for (const [colorScheme, only] of [
    ["dark", { runOnly: ["color-contrast"] }],
    ["light", { rules: { "target-size": { enabled: true } } }],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    const options = JSON.stringify({ ...only, resultTypes: ["violations"] });
    const violations = await page.evaluate(`axe.run(${options}).then(({ violations }) =>
      violations.map(({ id, nodes: [node] }) => [id, node.html, node.failureSummary].join(": ")))`);
    expect(violations, colorScheme).toEqual([]);
  }
  await page.emulateMedia({ colorScheme: null });
  const width = await page.evaluate("document.documentElement.scrollWidth");
  expect(width).toBeLessThanOrEqual(page.viewportSize()?.width ?? 0);
}

/** Checks that no part of an element lies beyond its edge, where it would need scrolling. */
export async function expectNotCutOff(element: Locator): Promise<void> {
  const hiddenPx = await element.evaluate((it: { scrollWidth: number; clientWidth: number }) => {
    return it.scrollWidth - it.clientWidth;
  });
  expect(hiddenPx).toBe(0);
}

/** Keeps a page's calls of one name from the console. The returned function lets them through. */
export async function holdCalls(page: Page, name: string): Promise<() => void> {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  await page.route(`**/api/${name}`, async (route) => {
    await promise;
    await route.continue();
  });
  return () => resolve(undefined);
}

/** Writes a picture for the manual, if ENSEMBLE_SCREENSHOTS names the folder. */
export async function takePicture(page: Page, name: string): Promise<void> {
  const folder = process.env["ENSEMBLE_SCREENSHOTS"];
  if (folder !== undefined) await page.screenshot({ path: `${folder}/${name}.png` });
}

/** Lets time pass, so that a picture shows distinct timestamps. Without pictures, does nothing. */
export async function pauseForPicture(durationMs: number): Promise<void> {
  if (process.env["ENSEMBLE_SCREENSHOTS"] !== undefined) await sleep(durationMs);
}
