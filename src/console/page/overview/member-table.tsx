/** The members with their roles, metrics and problems. On a phone, each row becomes a block. */
import type { JSX } from "preact";
import { formatCount, formatDuration } from "../../../base/index.ts";
import type { MemberView, OverviewView } from "../../api/overview.ts";
import { Plain } from "../kit/text.tsx";
import { Swatch } from "./swatch.tsx";

const columns = [
  ["lag", "Lag", "Transactions behind the leader", formatCount],
  ["syncMs", "Fsync time", "Mean log fsync time since startup", formatDuration],
  ["clients", "Clients", "Client connections", formatCount],
] as const;

export function MemberTable({ view }: { readonly view: OverviewView }): JSX.Element {
  return (
    <>
      <table class="overview-members">
        <thead>
          <tr>
            <th>Member</th>
            <th>Role</th>
            <th>State</th>
            {columns.map(([, label, meaning]) => (
              <th class="number" title={meaning}>
                {label}
              </th>
            ))}
            <th>Version</th>
          </tr>
        </thead>
        <tbody>
          {view.members.map((member, index) => (
            <Row member={member} index={index} />
          ))}
        </tbody>
      </table>
      {view.unknown.map((gap) => (
        <p class="unknown">
          Unknown: <Plain text={gap} />.
        </p>
      ))}
    </>
  );
}

function Row({ member, index }: { member: MemberView; index: number }): JSX.Element {
  const { id, name, title, role, problem, detail, version } = member;
  const tone = problem === null ? "good" : "bad";
  const none = <span class="weak">–</span>;
  return (
    <tr class={role === null ? "overview-out" : undefined}>
      <th scope="row">
        <Swatch index={index} />
        <Plain text={title} />{" "}
        {id !== null && (
          <span class="weak mono">
            <Plain text={name} />
          </span>
        )}
      </th>
      <td>{role === "leader" ? <span class="badge accent">leader</span> : (role ?? none)}</td>
      <td class="overview-problem">
        <span class={`badge ${tone}`}>{problem ?? "healthy"}</span>{" "}
        {detail !== null && (
          <span class="weak">
            <Plain text={detail} />
          </span>
        )}
      </td>
      {columns.map(([field, label, , format]) => {
        const value = member[field];
        return (
          <td class="number" data-label={label}>
            {value === null ? none : format(value)}
          </td>
        );
      })}
      <td data-label="Version">
        {/* Apache's version ends with the hash of a commit. */}
        {version === null ? none : <Plain text={version.replace(/-[\da-f]{40}$/u, "")} />}
      </td>
    </tr>
  );
}
