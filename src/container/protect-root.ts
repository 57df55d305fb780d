/** Restricts a new ensemble's top-level znodes to its SASL users, as Bitnami's image does. */
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "../base/index.ts";
import { connect, type ServerAddress } from "../client/index.ts";
import { pause, systemTimers } from "../system/index.ts";
import { Perms } from "../wire/index.ts";
import type { Login } from "./draft.ts";
import { OPEN_ROOT_NAME } from "./prepare.ts";

const PATHS = ["/", "/zookeeper", "/zookeeper/quota"];
const RETRY_MS = 1000;

/** Retries until it succeeds or is closed. The next start resumes the work. */
export function protectRoot(
  dataDir: string,
  port: ServerAddress | null,
  users: readonly Login[],
  logger: Logger,
) {
  const stopping = new AbortController();
  const { signal } = stopping;
  const mark = join(dataDir, OPEN_ROOT_NAME);
  const [login] = users;
  const work = async (): Promise<void> => {
    while (login !== undefined && port !== null && existsSync(mark) && !signal.aborted) {
      try {
        const host = port.host.includes(":") ? `[${port.host}]` : port.host;
        await setAcls(`${host}:${port.port}`, login, users);
        rmSync(mark);
        logger.info("Restricted the root znode to the SASL users", { paths: PATHS.join(", ") });
      } catch (error) {
        logger.error("Failed to restrict the root znode, which is still open. Retrying", { error });
        await pause(systemTimers, RETRY_MS, signal);
      }
    }
  };
  void work();
  return { close: () => stopping.abort() };
}

async function setAcls(server: string, login: Login, users: readonly Login[]): Promise<void> {
  const acl = users.map(({ user }) => ({ perms: Perms.all, id: { scheme: "sasl", id: user } }));
  const client = await connect(server, { sasl: { mechanism: "digest-md5", ...login } });
  try {
    for (const path of PATHS) {
      // A member with a new disk may have joined an old ensemble, whose ACLs must stay.
      const { acl: before, stat } = await client.getAcl(path);
      const isOpen = before.every(({ id }) => id.scheme === "world");
      if (isOpen && stat.aversion <= 0) await client.setAcl(path, acl, stat.aversion);
    }
  } finally {
    await client.close();
  }
}
