/** Each tenant's state, and its usage beside its limits. */
import type { JSX } from "preact";
import type { OverviewView } from "../../api/overview.ts";
import { Plain } from "../kit/text.tsx";

export function TenantSection(
  props: Pick<OverviewView, "tenants" | "fullTenants">,
): JSX.Element | null {
  const [heading, ...rows] = props.tenants;
  const full = new Set(props.fullTenants);
  if (heading === undefined) return null;
  return (
    <section class="card stack">
      <h2>Tenants</h2>
      <div class="overview-tenants wide" role="region" aria-label="Tenants" tabIndex={0}>
        <table class="labelled">
          <thead>
            <tr>
              {heading.map((title) => (
                <th>{title}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={row[0]} class={full.has(row[0] ?? "") ? "bad" : undefined}>
                {row.map((text, column) => (
                  <td data-label={column === 0 ? undefined : heading[column]}>
                    <Plain text={text} />
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <p class="weak">
        Connections and watches are those of the member that has the most. Delayed counts throttled
        requests, and Old password the connections that still use it.
      </p>
    </section>
  );
}
