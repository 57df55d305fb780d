/** Shows in grey which data is unavailable from which servers. */
import type { JSX } from "preact";
import type { UnavailableServers } from "../../api/call.ts";
import { Plain } from "./text.tsx";

export function Gaps({ of }: { readonly of: readonly UnavailableServers[] }): JSX.Element | null {
  if (of.length === 0) return null;
  return (
    <div class="note unknown">
      {of.map(({ servers, unknown }) => (
        <p>
          <Plain text={`${serversText(servers)}: ${unknown}`} />
        </p>
      ))}
    </div>
  );
}

/** Returns "Server 1" or "Servers 1, 2". */
export function serversText(servers: readonly string[]): string {
  return `${servers.length === 1 ? "Server" : "Servers"} ${servers.join(", ")}`;
}
