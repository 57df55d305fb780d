/**
 * Chooses the ports of an ensemble that starts. Waits for wanted ports that will soon be free:
 * those of a killed run, whose members notice this and stop, and those that the system still holds
 * for a connection.
 */
import { PortsUnavailableError, choosePorts, type MemberPorts } from "../../system/ports/index.ts";
import type { PortChoice, PortClaims } from "../../system/ports/index.ts";

export interface PortWaitOptions {
  /** Whether the last run was killed. */
  readonly isAfterKill: boolean;
  /** Called once, with the reason, when the wait takes longer. */
  readonly onWait: (reason: string) => void;
}

/** Members of a killed run may transfer leadership before they exit. */
const ORPHAN_EXIT_MS = 12_000;
/** Linux keeps a closed connection's port in TIME_WAIT for a minute. */
const TIME_WAIT_MS = 65_000;
const POLL_MS = 200;
/** A shorter wait is not reported. */
const QUIET_MS = 1_000;

/**
 * Chooses ports, and waits for taken ports if that helps.
 *
 * @throws OperatorError like `choosePorts()`, when waiting does not help.
 */
export async function awaitPorts(
  choice: PortChoice,
  claims: PortClaims,
  { isAfterKill, onWait }: PortWaitOptions,
): Promise<MemberPorts[]> {
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    try {
      return await choosePorts(choice, claims);
    } catch (error) {
      if (!(error instanceof PortsUnavailableError)) throw error;
      const orphansMs = isAfterKill ? ORPHAN_EXIT_MS : 0;
      if (waitedMs >= (error.isTransient ? TIME_WAIT_MS : orphansMs)) throw error;
      if (waitedMs === QUIET_MS) onWait(describeWait(error));
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

function describeWait({ isTransient, ports }: PortsUnavailableError): string {
  if (!isTransient) return "the members of the last run are stopping";
  const which = ports.length === 1 ? `port ${ports.join()} is` : `ports ${ports.join(", ")} are`;
  return `${which} held by an old connection, which can take up to a minute to end`;
}
