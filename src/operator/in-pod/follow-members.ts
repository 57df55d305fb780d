/**
 * Tells a running member which servers the operator lists. A new one can then catch up before it is
 * added to the membership.
 */
import { QuorumConfigError, parseQuorumConfig, type ServerSpec } from "../../wire/index.ts";
import { watchText, type FileWatch } from "../local/file-watch.ts";
import { openMounted } from "./mounted.ts";

export function followMembers(
  configFolder: string,
  server: { expect(lines: readonly ServerSpec[]): void },
): FileWatch {
  return watchText(openMounted(configFolder).fileOf("members"), "", (text) => {
    try {
      server.expect([...parseQuorumConfig(text ?? "").servers.values()]);
    } catch (error) {
      if (!(error instanceof QuorumConfigError)) throw error;
      server.expect([]);
    }
  });
}
