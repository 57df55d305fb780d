/** The safety report from a server's files. It changes nothing, so the server may be running. */
import { nullLogger, messageOf, type Clock } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { peekFolders, readServerKeys, verifyFolders } from "../../storage/index.ts";
import { DataTree, StoredAcls, type OpenNodes } from "../../tree/index.ts";
import type { SnapshotSink } from "../../wire/index.ts";
import { SessionKeys } from "../auth/index.ts";
import { ServerTls } from "../tls/index.ts";
import { FileWatch } from "./file-watch.ts";
import { findRisks } from "./find-risks.ts";
import { OpenInheritingNodes } from "./inheritance.ts";
import type { Finding } from "./safety-rule.ts";

const ignore = (): void => undefined;
const NO_SINK: SnapshotSink = { session: ignore, acl: ignore, node: ignore };

export interface SafetyReport {
  readonly findings: readonly Finding[];
  /** Why the data could not be read; null if it could. */
  readonly unread: string | null;
}

/** @throws ConfigError when a key store, a trust store or the session keys cannot be used. */
export async function checkSafety(config: ServerConfig, clock: Clock): Promise<SafetyReport> {
  let unread: string | null = null;
  const openHeirs = new OpenInheritingNodes(config.live.inheritingPaths);
  const openNodes = await readOpenNodes(config, openHeirs).catch((error: unknown) => {
    unread = `znode ACLs were not checked: ${messageOf(error)}`;
    return null;
  });
  const findings = findRisks({
    config,
    own: config.myId === null ? undefined : config.servers.get(config.myId),
    tls: new ServerTls(config, clock, nullLogger),
    nowMs: clock.wallMs(),
    openNodes,
    openHeirs,
    votersWithoutInheritance: [],
    ...(await new FileWatch(config, clock).search()),
    hasGuessableSessions: new SessionKeys(config).acceptsZooKeeper(
      config.live.hasZooKeeperPasswords,
    ),
    plainLinkCount: 0,
    tokenKeysProblem: null,
  });
  return { findings, unread };
}

async function readOpenNodes(config: ServerConfig, heirs: OpenInheritingNodes): Promise<OpenNodes> {
  if ((await peekFolders(config)).isUnused) return new DataTree().openNodes;
  const { dataDir, dataLogDir } = config;
  const keys = readServerKeys(config.diskEncryption);
  const folders = { dataDir, dataLogDir, keys, logger: nullLogger };
  const acls = new StoredAcls((path, perms) => heirs.note(path, perms));
  const { snapshotZxid } = await verifyFolders(folders, {
    beginSnapshot: () => ({ sink: NO_SINK, finish: ignore }),
    replay: (payload) => acls.replay(payload),
  });
  if (snapshotZxid < 0n) return new DataTree().openNodes;
  const sink = acls.count();
  const again = await verifyFolders(
    { ...folders, snapshotZxidMax: snapshotZxid },
    { beginSnapshot: () => ({ sink, finish: ignore }), replay: ignore },
  );
  if (again.snapshotZxid !== snapshotZxid) throw new Error("the snapshot was deleted mid-check");
  return acls.openNodes;
}
