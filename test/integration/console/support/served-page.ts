/** Checks without a browser that a console has all that its page needs. */
import { expect } from "vitest";
import { ConsoleAddress } from "./console-process.ts";

export async function expectServedPage(address: string, ensemble: string): Promise<void> {
  const site = new ConsoleAddress(address);
  const read = async (path: string): Promise<string> => {
    const response = await fetch(site.origin + path);
    expect(response.status, path).toBe(200);
    return response.text();
  };
  const assets = (await read("/")).match(/\/assets\/[\w.-]+/gu) ?? [];
  expect(assets).toContain("/assets/console.js");
  for (const asset of assets) expect(await read(asset)).not.toBe("");
  const licensed = (await read("/assets/licences.txt")).match(/(?<=^\/\/ )\w+(?= \d)/gmu);
  expect(licensed).toEqual(expect.arrayContaining(["preact", "uplot"]));
  expect(await site.call("session", {})).toMatchObject({ ensemble });
  expect(await site.first("followNode", { path: "/zookeeper" })).toMatchObject({ owner: null });
}
