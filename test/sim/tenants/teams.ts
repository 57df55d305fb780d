/** What the clients of the simulation do: a tenant's programs, and its neighbours. */
import { ZkError, type ClientOptions } from "../../../src/client/index.ts";
import { sleep } from "../pairs/application.ts";
import type { ServerMachine } from "../servers/server-machine.ts";
import { Violation } from "../violation.ts";
import type { Client, Site } from "./site.ts";

/** Each path that the shop may have. */
export const SHOP_PATHS = ["/shop", "/teams/shop", "/store"];

export function digest(user: string, password: string): ClientOptions {
  return { auth: [{ scheme: "digest", auth: `${user}:${password}` }] };
}

/** Resolves to the code of a request's error, or to "ok". */
async function outcomeOf(request: Promise<unknown>): Promise<string> {
  try {
    await request;
    return "ok";
  } catch (error) {
    if (error instanceof ZkError) return error.code;
    throw error;
  }
}

/** Repeats `step` until the client's session or process ends. */
function keepBusy(site: Site, { process, client }: Client, step: () => Promise<void>): void {
  const loop = async (): Promise<void> => {
    while (client.state !== "expired" && client.state !== "closed") {
      await step();
      await sleep(site.between(1, 400));
    }
  };
  process.enter(() => void loop());
}

/** Takes locks and writes with the default ACL, in each of its paths, whether they exist or not. */
export function workAsShop(site: Site, shop: Client): void {
  const { client, sessionId } = shop;
  keepBusy(site, shop, async () => {
    const root = site.pick(SHOP_PATHS);
    const mode = site.pick(["ephemeral", "persistent"]);
    const path = `${root}/${mode === "ephemeral" ? `lock-${sessionId}` : site.between(1, 9)}`;
    site.count(`shop ${await outcomeOf(client.create(path, "secret", { mode }))}`);
    if (mode === "persistent" && site.chance(0.5)) await outcomeOf(client.delete(path));
  });
}

/** Tries to get at the shop's znodes, and past `closeRoot`. */
export function snoop(site: Site, neighbour: Client): void {
  const { client } = neighbour;
  keepBusy(site, neighbour, async () => {
    const path = `${site.pick(SHOP_PATHS)}/${site.between(1, 9)}`;
    const [what, request] = site.pick([
      [`reads ${path}`, () => client.getData(path)],
      [`overwrites ${path}`, () => client.setData(path, "mine")],
      ["creates /mine", () => client.create("/mine")],
    ] as const);
    const outcome = await outcomeOf(request());
    if (outcome === "ok") throw new Violation("a neighbour gets nothing", `it ${what}`);
    site.count(`neighbour ${outcome}`);
  });
}

/** Whether a new client of `server` may list the shop's root with this password. */
export function mayLogIn(site: Site, server: ServerMachine, password: string, root: string) {
  const { process, client } = site.connect(digest("shop", password), server);
  const outcome = site.finish(process, () => outcomeOf(client.getChildren(root)));
  site.finish(process, () => client.close());
  process.end();
  return outcome === "ok";
}
