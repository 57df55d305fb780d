/**
 * Starts an Ensemble server from an ordinary `zoo.cfg`, as a separate process. The counterpart of
 * `startApacheServer`: same files in, same {@link ServerProcess} out.
 */
import { readClientPort } from "./member-layout.ts";
import { startServerProcess, waitUntilServing } from "../processes/server-process.ts";
import type { ServerProcess } from "../processes/server-process.ts";
import { ENTRY_POINT } from "../entry-point.ts";

/** How to start an Ensemble server. */
export interface EnsembleServerOptions {
  readonly zooCfgPath: string;
  /** Working directory and place of the log. Must exist. */
  readonly folder: string;
  /** @default "ensemble" */
  readonly name?: string;
  /** The program to run. @default {@link ENTRY_POINT} */
  readonly entryPoint?: string;
  /** Flags for node itself, before the entry point. */
  readonly nodeFlags?: readonly string[];
  /** JVM flags, as a ZooKeeper server would get them. */
  readonly jvmFlags?: readonly string[];
  /**
   * Whether to wait until the server serves; false for a member that cannot serve alone.
   * @default true
   */
  readonly wait?: boolean;
}

/** Starts `ensemble server <zoo.cfg>` and, unless `wait` is false, waits until it serves. */
export async function startEnsembleServer(options: EnsembleServerOptions): Promise<ServerProcess> {
  const server = await startServerProcess({
    name: options.name ?? "ensemble",
    file: process.execPath,
    args: [
      ...(options.nodeFlags ?? []),
      options.entryPoint ?? ENTRY_POINT,
      "server",
      options.zooCfgPath,
    ],
    folder: options.folder,
    clientPort: await readClientPort(options.zooCfgPath),
    env: { SERVER_JVMFLAGS: (options.jvmFlags ?? []).join(" ") },
  });
  if (options.wait ?? true) {
    try {
      await waitUntilServing([server]);
    } catch (error) {
      await server.kill();
      throw error;
    }
  }
  return server;
}
