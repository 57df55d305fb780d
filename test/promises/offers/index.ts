/** The things that a version offers. The recorder and the tests observe them with the same code. */
import type { Facts, Keeps } from "../support/facts.ts";
import { observeCommandLines } from "./command-lines.ts";
import { keepsWord, observeCommands } from "./commands.ts";
import { observeConfigKeys } from "./config-keys.ts";
import { observeExports } from "./library-exports.ts";
import { observeLibraryCalls } from "./library-calls.ts";
import { observeMetrics } from "./metrics.ts";
import { observeMonitor } from "./monitor.ts";
import { observeRoutes } from "./routes.ts";
import { keepsField, observeCharts, observeCrds } from "./schemas.ts";
import type { Site } from "./site.ts";

export { openSite } from "./site.ts";

export interface Offer {
  readonly name: string;
  readonly observe: (site: Site) => Promise<Facts> | Facts;
  /** @default the values are the same */
  readonly keeps?: Keeps;
}

export const OFFERS: readonly Offer[] = [
  { name: "commands", observe: observeCommands, keeps: keepsWord },
  { name: "command-lines", observe: observeCommandLines },
  { name: "config-keys", observe: observeConfigKeys },
  { name: "routes", observe: observeRoutes },
  { name: "metrics", observe: observeMetrics },
  { name: "monitor", observe: observeMonitor },
  { name: "crds", observe: observeCrds, keeps: keepsField },
  { name: "charts", observe: observeCharts, keeps: keepsField },
  { name: "library-exports", observe: observeExports },
  { name: "library-calls", observe: observeLibraryCalls },
];
