/** Reads the recorded rules from a server's files. It changes nothing, so the server may run. */
import { nullLogger } from "../../base/index.ts";
import type { ServerConfig, TenancyRules } from "../../config/index.ts";
import { peekFolders, readServerKeys, verifyFolders } from "../../storage/index.ts";
import { TENANCY_PATH } from "../../tree/index.ts";
import { OpCode, decodeTxn, type SnapshotSink } from "../../wire/index.ts";
import { decodeRules } from "./rules-record.ts";

const ignore = (): void => undefined;

/** @throws Error when the files or the rules cannot be read. */
export async function readStoredRules(config: ServerConfig): Promise<TenancyRules | undefined> {
  if ((await peekFolders(config)).isUnused) return undefined;
  const { dataDir, dataLogDir } = config;
  const keys = readServerKeys(config.diskEncryption);
  const found: { data: Buffer | null } = { data: null };
  const keep = (path: string, data: Buffer | null): void => {
    if (path === TENANCY_PATH) found.data = data && Buffer.from(data);
  };
  const sink: SnapshotSink = {
    session: ignore,
    acl: ignore,
    node: ({ path, data }) => keep(path, data),
  };
  const replay = (payload: Buffer): void => {
    if (!payload.includes(TENANCY_PATH)) return;
    const { txn } = decodeTxn(payload);
    if (txn.type === OpCode.setData) keep(txn.path, txn.data);
    else if (txn.type === OpCode.delete) keep(txn.path, null);
  };
  await verifyFolders(
    { dataDir, dataLogDir, keys, logger: nullLogger },
    { beginSnapshot: () => ({ sink, finish: ignore }), replay },
  );
  return decodeRules(found.data);
}
