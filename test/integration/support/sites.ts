/**
 * Real servers in several sites. Each server's file names the servers of other sites by links that
 * delay all bytes, for the quorum port and for the election port.
 */
import { readFile, writeFile } from "node:fs/promises";
import type { ZooCfg } from "../../support/ensemble/member-layout.ts";
import { FAILOVER } from "../../support/ensemble/timing.ts";
import { SlowLink } from "./slow-link.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";

/** The delay between two sites in each direction. */
export const DISTANCE_MS = 50;

export interface SiteLayout {
  /** The ids of the servers in each site. */
  readonly sites: readonly (readonly number[])[];
  readonly observers?: readonly number[];
  readonly config?: ZooCfg;
}

/** The layouts of `docs/operate/data-centres.md`. */
export const siteLayouts = {
  observers: { sites: [[1, 2, 3], [4]], observers: [4] },
  groups: {
    sites: [[1, 2, 3], [4], [5]],
    config: { "group.1": "1:2:3", "group.2": "4", "group.3": "5" },
  },
  weights: {
    sites: [[1], [2, 3]],
    config: { "group.1": "1", "group.2": "2:3", "weight.2": 0, "weight.3": 0 },
  },
} as const satisfies Record<string, SiteLayout>;

/** The servers do not listen yet, so a link may happen to get one of their ports. */
async function linkTo(ensemble: TestEnsemble, port: number): Promise<SlowLink> {
  const reserved = ensemble.ids.flatMap((id) => Object.values({ ...ensemble.member(id).ports }));
  for (;;) {
    const link = await SlowLink.distant(port, DISTANCE_MS);
    if (!reserved.includes(link.port)) return link;
    link.close();
  }
}

/** Starts the servers, runs `use` when all of them serve, and removes them afterwards. */
export async function withSites(
  { sites, observers = [], config }: SiteLayout,
  use: (ensemble: TestEnsemble) => Promise<void>,
): Promise<void> {
  const ensemble = await TestEnsemble.layOut(
    sites.flat().length,
    { ...FAILOVER, syncLimit: 6, ...config },
    { observers },
  );
  const links: SlowLink[] = [];
  try {
    for (const id of ensemble.ids) {
      const { quorum, election } = ensemble.member(id).ports;
      const pair = await Promise.all([quorum, election].map((port) => linkTo(ensemble, port)));
      links.push(...pair);
      const farPorts = pair.map(({ port }) => port).join(":");
      for (const other of sites.filter((site) => !site.includes(id)).flat()) {
        const { zooCfgPath } = ensemble.member(other);
        const text = await readFile(zooCfgPath, "utf8");
        await writeFile(zooCfgPath, text.replace(`${quorum}:${election}`, farPorts));
      }
    }
    for (const id of ensemble.ids) await ensemble.startServer(id);
    await ensemble.whenServing();
    await use(ensemble);
  } finally {
    await ensemble.dispose();
    for (const link of links) link.close();
  }
}
