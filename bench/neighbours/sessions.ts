/** The sessions of the two teams. Their logins are tenants of Ensemble, and plain ids elsewhere. */
import { RawConnection } from "../raw-connection.ts";
import { encodeDigestAuth } from "../raw-frames.ts";

export const TEAMS = ["shop", "bank"] as const;
export type Team = (typeof TEAMS)[number];
export const PASSWORD = "bench-password";

/** A raw session sends no pings, so it has the longest timeout. */
const TIMEOUTS = { sessionTimeoutMs: 40_000, openTimeoutMs: 60_000 };

export async function openAs(team: Team, port: number): Promise<RawConnection> {
  const session = await RawConnection.open({ host: "127.0.0.1", port, ...TIMEOUTS });
  session.write(encodeDigestAuth(`${team}:${PASSWORD}`));
  return session;
}
