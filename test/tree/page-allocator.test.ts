/** @module-tag slow */
import { expect, test } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { PageAllocator, type Page } from "../../src/tree/nodes/page-allocator.ts";

const MiB = 2 ** 20;

test("pages keep their bytes while they move, and memory follows their sum", () => {
  const random = seededRandom(1);
  const source = new PageAllocator();
  const pages: { page: Page; mark: number }[] = [];
  let usedBytes = 0;
  const removeOne = (): void => {
    const { page, mark } = pages.splice(randomInt(random, 0, pages.length), 1)[0]!;
    expect(page.bytes.equals(Buffer.alloc(page.view.byteLength, mark))).toBe(true);
    expect(page.view.getUint8(0)).toBe(mark);
    usedBytes -= page.bytes.length;
    source.free(page);
  };
  const touchedBytes = (): number =>
    [...new Set(pages.map(({ page }) => page.chunk))].reduce((n, one) => n + one.touchedBytes, 0);
  for (let length = 70_000; length < MiB; length += 1000) {
    while (usedBytes > 40 * MiB) removeOne();
    const [page, mark] = [source.take(length), randomInt(random, 0, 256)];
    page.bytes.fill(mark);
    pages.push({ page, mark });
    usedBytes += length;
    expect(touchedBytes()).toBeLessThan(48 * MiB);
  }
  while (pages.length > 0) {
    removeOne();
    expect(touchedBytes()).toBeLessThan(2 * usedBytes + 8 * MiB);
  }
  expect(source.droppedBytes).toBeGreaterThan(30 * MiB);
});
