/**
 * Ensembles whose members change. Each server has a folder and ports from the start. A test starts
 * it with the list of members that it should know, and lets it join, move or leave.
 */
import { writeFile } from "node:fs/promises";
import type { EnsembleConfig, MembershipChange } from "../../../src/client/index.ts";
import type { ServerRole } from "../../../src/wire/index.ts";
import { eventually } from "../eventually.ts";
import { formatZooCfg, type ZooCfg } from "./member-layout.ts";
import type { ProgramOptions } from "./programs.ts";
import { TestEnsemble, type LogRecord } from "./test-ensemble.ts";

const RECONFIGURABLE: ZooCfg = {
  reconfigEnabled: true,
  standaloneEnabled: false,
  skipACL: "yes",
  "admin.enableServer": false,
};

/**
 * Errors after which a reconfiguration is tried again. The answer is lost if the server that should
 * give it follows another leader by then. The same change may be requested twice.
 */
const PASSING = new Set(["newConfigNoQuorum", "reconfigInProgress", "connectionLoss"]);

/** Lays out `count` servers that anybody may reconfigure. */
export function layOutReconfigurable(
  count: number,
  config: ZooCfg = {},
  programs: ProgramOptions = {},
): Promise<TestEnsemble> {
  return TestEnsemble.layOut(count, { ...RECONFIGURABLE, ...config }, { ...programs });
}

/** Gives a server a new configuration file that lists `ids`. */
export async function writeListing(
  ensemble: TestEnsemble,
  id: number,
  ids: readonly number[],
  roles: Record<number, ServerRole> = {},
): Promise<void> {
  const { dataFolder, zooCfgPath } = ensemble.member(id);
  const lines = ids.map((listed) => `${ensemble.serverLine(listed, roles[listed])}\n`);
  const settings = formatZooCfg({ ...ensemble.config, dataDir: dataFolder });
  await writeFile(zooCfgPath, settings + lines.join(""));
}

/** Starts a server with such a file, and returns at once. */
export async function startListing(
  ensemble: TestEnsemble,
  id: number,
  ids: readonly number[],
  roles: Record<number, ServerRole> = {},
): Promise<void> {
  await writeListing(ensemble, id, ids, roles);
  await ensemble.startServer(id);
}

/** Waits until one of the members `ids` has told its log that server `id` asks to learn. */
export async function whenWaiting(ensemble: TestEnsemble, id: number, ids: readonly number[]) {
  const isWaiting = ({ message, sid }: LogRecord): boolean =>
    message.startsWith("A non-member server is waiting") && Number(sid) === id;
  await eventually(`server ${id} waits`, () =>
    ids.some((one) => ensemble.log(one).some(isWaiting)),
  );
}

/** Reconfigures through one of the servers `ids`, as soon as that is possible. */
export async function reconfigure(
  ensemble: TestEnsemble,
  ids: readonly number[],
  change: MembershipChange,
): Promise<EnsembleConfig> {
  const client = await ensemble.client(ids);
  let config: EnsembleConfig | undefined;
  const isDone = async (): Promise<boolean> => {
    try {
      config = await client.reconfigure(change);
    } catch (error) {
      if (!PASSING.has((error as { code?: string }).code ?? "")) throw error;
    }
    return config !== undefined;
  };
  await eventually("the reconfiguration is possible", isDone);
  return config!;
}
