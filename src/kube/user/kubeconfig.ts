/**
 * Loads the caller's kubeconfig by the rules of kubectl. The library has other rules for several
 * files: there the last file chooses the context, and so a command could reach another cluster than
 * kubectl does. Without any file it would try port 8080 of this machine.
 */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { KubeConfig } from "@kubernetes/client-node";
import { load } from "js-yaml";
import { EnsembleError, findYamlExcess, messageOf } from "../../base/index.ts";
import { readUserText } from "../../system/files/user-files.ts";
import type { Environment } from "../../system/index.ts";
import { kubeconfigFiles, type ClusterFlags } from "../kubeconfig-files.ts";

/** Returns the configuration with the chosen context. @throws EnsembleError `usage` */
export function loadKubeconfig(flags: ClusterFlags, env: Environment): KubeConfig {
  const wanted = kubeconfigFiles(flags, env);
  const files = wanted.filter((file) => existsSync(file));
  const config = new KubeConfig();
  if (files.length === 0) {
    if (flags.kubeconfig !== undefined || env["KUBERNETES_SERVICE_HOST"] === undefined) {
      const places = wanted.map((file) => `'${file}'`).join(" or ");
      const fix = "specify one with --kubeconfig or KUBECONFIG";
      throw new EnsembleError("usage", `There is no kubeconfig at ${places}: ${fix}`);
    }
    config.loadFromCluster();
    return config;
  }
  // The first entry of a name counts, and that is the one that the library finds.
  const parts = files.map(readFile);
  config.loadFromOptions({
    clusters: parts.flatMap(({ clusters }) => clusters),
    users: parts.flatMap(({ users }) => users),
    contexts: parts.flatMap(({ contexts }) => contexts),
    currentContext: flags.context ?? parts.map((one) => one.currentContext).find(Boolean) ?? "",
  });
  if (config.getCurrentCluster() !== null) return config;
  const names = config.contexts.map(({ name }) => name).join(", ") || "none";
  const problem = config.currentContext
    ? `has no cluster for the context '${config.currentContext}'`
    : "has no current context";
  const fix = `choose one with --context (available: ${names})`;
  throw new EnsembleError("usage", `The kubeconfig ${files.join(", ")} ${problem}: ${fix}`);
}

function readFile(file: string): KubeConfig {
  const config = new KubeConfig();
  try {
    const text = readUserText(file);
    if (text.trim() === "") return config;
    const excess = findYamlExcess(load(text), text);
    if (excess !== null) throw new RangeError(excess);
    config.loadFromString(text);
    config.makePathsAbsolute(dirname(file));
    return config;
  } catch (cause) {
    // The other lines of a YAML error quote the file, which has keys and tokens.
    const [reason] = messageOf(cause).split("\n");
    throw new EnsembleError("usage", `Cannot read the kubeconfig '${file}': ${reason ?? ""}`);
  }
}
