/** Hands the logs of all pods to the search for secrets, before the kubelet removes them. */
import { join } from "node:path";
import { afterAll } from "vitest";
import { startLogWatch } from "../../support/secrets/log-watch.ts";
import { CLUSTER_HOME } from "./kubectl.ts";

const look = (): void => startLogWatch().addFolder(join(CLUSTER_HOME, "run/pod-logs"), /\.log$/u);
const timer = setInterval(look, 1000).unref();

afterAll(() => {
  clearInterval(timer);
  look();
});
