/**
 * Runs a program again with its own networks, mounts and processes. What it does to them affects
 * nothing else, and all of it disappears with the program, however the program ends.
 */
import { spawn, spawnSync } from "node:child_process";

const unshare = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
/** Options that make an ordinary user root inside the new namespaces. */
const asRoot = ["--user", "--map-root-user"];

/** A command that tries everything that a run needs from its environment. */
const trial =
  "mount -t tmpfs tmpfs /run && ip netns add trial && echo 1 > /proc/sys/net/ipv4/ip_forward && " +
  "ip link add one type veth peer name two netns trial && nft add table ip trial";

/**
 * Returns the start of a command line that contains a program; undefined if that is not allowed.
 */
export function findContainment(): readonly string[] | undefined {
  const attempts = [
    ["unshare", ...unshare],
    ["unshare", ...asRoot, ...unshare],
  ];
  return attempts.find(([file, ...args]) => {
    return spawnSync(file ?? "", [...args, "sh", "-c", trial]).status === 0;
  });
}

/** Runs `commandLine` with this process's output as its own; resolves with its exit code. */
export function runContained(
  containment: readonly string[],
  commandLine: readonly string[],
): Promise<number> {
  const [file = "", ...args] = [...containment, ...commandLine];
  const child = spawn(file, args, { stdio: ["ignore", "inherit", "inherit"] });
  const end = (): void => void child.kill("SIGKILL");
  process.on("exit", end);
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, end);
  return new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("exit", (code) => resolve(code ?? 1));
  });
}
