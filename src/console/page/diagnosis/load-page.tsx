/** The Load page: the busiest tenants, paths and clients, as `top` shows them. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { formatBytes, formatCount, formatErrors, orDash } from "../../../base/index.ts";
import type { LoadView, RatesView } from "../../api/diagnosis.ts";
import { hrefOf } from "../kit/address.ts";
import { Checkbox } from "../kit/checkbox.tsx";
import { Metrics, orNull } from "../kit/metrics.tsx";
import { Plain, Problem, Stale } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";

/** The call itself takes a second. */
const PAUSE_MS = 100;

const RATES = [
  ["Requests/s", "requests", formatCount],
  ["Reads/s", "reads", formatCount],
  ["Writes/s", "writes", formatCount],
  ["Bytes/s", "bytes", formatBytes],
  ["Watch events/s", "events", formatCount],
] as const;

export function LoadPage(): JSX.Element {
  const [isPaused, setPaused] = useState(false);
  const asked = useCall("load", isPaused ? null : {}, { everyMs: PAUSE_MS });
  const { result: load, failure } = asked;
  if (failure !== undefined) return <Problem of={failure} />;
  if (load === undefined) return <p class="card weak">Measuring…</p>;
  const { total, serving, servers, sampled, unknown } = load;
  const known = serving > 0;
  return (
    <>
      <Stale sinceMs={asked.staleSinceMs} />
      <section class="card stack" aria-label="Total">
        <div class="row">
          <Metrics
            of={[
              ["Serving", `${serving} of ${servers}`],
              ...RATES.map(([name, key, format]) => {
                return [name, orNull(known ? total[key] : null, format)] as const;
              }),
              ["Errors/s", known && total.errors !== null ? formatErrors(total) : null],
            ]}
          />
          <span class="end">
            <Checkbox label="Pause" isOn={isPaused} onChange={setPaused} />
          </span>
        </div>
        {sampled && <p class="weak">The rows are estimated from samples.</p>}
        {unknown.map((gap) => (
          <p class="note unknown">
            <Plain text={`Unknown: ${gap}.`} />
          </p>
        ))}
      </section>
      {load.tenants.length > 0 && <TenantTable tenants={load.tenants} />}
      <RateTable
        title="Paths"
        heading="Path"
        rows={load.paths}
        keyOf={({ path }) => path}
        name={namePath}
      />
      <RateTable
        title="Clients"
        heading="Client"
        rows={load.clients}
        keyOf={({ server, address, session, tenant }) =>
          [server, address, session, tenant].join(" ")
        }
        name={nameClient}
      />
    </>
  );
}

function namePath({ path, treePath }: LoadView["paths"][number]): JSX.Element {
  const name = <Plain text={path} />;
  return treePath === null ? name : <a href={hrefOf("tree", treePath)}>{name}</a>;
}

function nameClient(client: LoadView["clients"][number]): JSX.Element {
  const { address, session, server, tenant } = client;
  const href = hrefOf("clients", "/", { filter: session === "short" ? address : session });
  return (
    <>
      {tenant !== undefined && <Plain text={`${tenant} `} />}
      <Plain text={address} /> <a href={href}>{session}</a>{" "}
      <span class="weak">
        <Plain text={`at ${server}`} />
      </span>
    </>
  );
}

type TenantColumn = readonly [string, (row: LoadView["tenants"][number]) => ComponentChildren];

const TENANT_COLUMNS: readonly TenantColumn[] = [
  ["Quota", ({ isFull, quota }) => (isFull ? <strong class="bad">{quota}</strong> : quota)],
  ["Time share", ({ time }) => time],
  ["Sessions", ({ sessions }) => formatCount(sessions)],
  ["Requests/s", ({ requests }) => formatCount(requests)],
  ["Delayed/s", ({ delayed }) => formatCount(delayed)],
  ["Errors/s", formatErrors],
];

function TenantTable({ tenants }: Pick<LoadView, "tenants">): JSX.Element {
  return (
    <section class="card stack" aria-label="Tenants">
      <h2>Tenants</h2>
      <div class="wide" tabIndex={0}>
        <table class="load-table labelled">
          <thead>
            <tr>
              <th>Tenant</th>
              {TENANT_COLUMNS.map(([title]) => (
                <th class="number">{title}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {tenants.map((row) => (
              <tr key={row.name}>
                <th scope="row" class="mono">
                  <Plain text={row.name} />
                </th>
                {TENANT_COLUMNS.map(([title, show]) => (
                  <td class="number" data-label={title}>
                    {show(row)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <p class="weak">Time share is that of the member where the tenant takes the most.</p>
    </section>
  );
}

function RateTable<Row extends RatesView>(props: {
  readonly title: string;
  readonly heading: string;
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  readonly name: (row: Row) => ComponentChildren;
}): JSX.Element {
  const { title, heading, rows, keyOf, name } = props;
  return (
    <section class="card stack" aria-label={title}>
      <h2>{title}</h2>
      {rows.length === 0 && <p class="weak">No activity in the last second.</p>}
      <div class="wide" tabIndex={0} hidden={rows.length === 0}>
        <table class="load-table labelled">
          <thead>
            <tr>
              <th>{heading}</th>
              {RATES.map(([rate]) => (
                <th class="number">{rate}</th>
              ))}
              <th class="number">Errors/s</th>
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={keyOf(row)}>
                <th scope="row" class="mono">
                  {name(row)}
                </th>
                {RATES.map(([rate, key, format]) => (
                  <td class="number" data-label={rate}>
                    {orDash(row[key], format)}
                  </td>
                ))}
                <td class="number" data-label="Errors/s">
                  {formatErrors(row)}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}
