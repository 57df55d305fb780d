/**
 * Sends requests to a server's admin port, on loopback by default. Enables the admin servers of an
 * ensemble.
 */
import { appendFile } from "node:fs/promises";
import { request, type IncomingHttpHeaders } from "node:http";
import { DEADLINE_MS } from "../deadline.ts";
import type { TestEnsemble } from "../ensemble/test-ensemble.ts";

/** An HTTP answer, unchanged. */
export interface AdminAnswer {
  readonly statusCode: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** The host and the optional parts of a request. */
export interface AdminRequest {
  /** @default "127.0.0.1" */
  readonly host?: string;
  /** @default "GET" */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
}

/** Sends one request on a connection of its own. */
export function askAdmin(
  port: number,
  path: string,
  { host = "127.0.0.1", method = "GET", headers = {}, body }: AdminRequest = {},
): Promise<AdminAnswer> {
  return new Promise((resolve, reject) => {
    const options = { host, port, path, method, headers, agent: false };
    const asked = request({ ...options, timeout: DEADLINE_MS }, (response) => {
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => chunks.push(chunk));
      response.once("error", reject);
      response.once("end", () => {
        const { statusCode = 0, headers: received } = response;
        resolve({ statusCode, headers: received, body: Buffer.concat(chunks) });
      });
    });
    asked.once("timeout", () =>
      asked.destroy(new Error(`No answer from ${host}:${port} to ${path}`)),
    );
    asked.once("error", reject);
    asked.end(body);
  });
}

/** Returns the JSON of the answer, whatever its status. */
export async function askAdminJson(
  port: number,
  path: string,
  asked?: AdminRequest,
): Promise<Record<string, unknown>> {
  const { body } = await askAdmin(port, path, asked);
  return JSON.parse(body.toString("utf8")) as Record<string, unknown>;
}

/** Enables the admin servers of all members. Returns their ports, by ascending id. */
export async function enableAdminServers({ members }: TestEnsemble): Promise<number[]> {
  for (const { zooCfgPath, host, ports } of members) {
    const lines = `admin.serverAddress=${host}\nadmin.serverPort=${ports.admin}\n`;
    await appendFile(zooCfgPath, `admin.enableServer=true\n${lines}`);
  }
  return members.map(({ ports }) => ports.admin);
}
