/** Lets the user choose among the ensembles of a cluster. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { countOf } from "../../../base/index.ts";
import type { EnsembleList } from "../../api/session.ts";
import { Button } from "../kit/button.tsx";
import { Failure, requestOwn } from "../kit/request.ts";
import { SearchField } from "../kit/search-field.tsx";
import { Plain, Problem } from "../kit/text.tsx";

const EVERY_MS = 10_000;
const PAGE_ROWS = 50;

export function Ensembles({ logOut }: { readonly logOut: JSX.Element }): JSX.Element {
  const { choice, failure } = useChoice();
  const [search, setSearch] = useState("");
  const [rowsMax, setRowsMax] = useState(PAGE_ROWS);
  const all = choice?.ensembles ?? [];
  const wanted = search.trim().toLowerCase();
  const found = all.filter(({ namespace, name }) => `${namespace}/${name}`.includes(wanted));
  return (
    <main class="stack ensembles">
      <div class="row">
        <h1>Ensembles</h1>
        <span class="end weak">{choice && <Plain text={choice.user} />}</span>
        {logOut}
      </div>
      <Problem of={failure} />
      {all.length > 10 && (
        <SearchField label="Find an ensemble" value={search} onInput={setSearch} />
      )}
      {choice === undefined && failure === undefined && <p class="weak">Loading…</p>}
      {choice && all.length === 0 && (
        <p class="note">
          No ensembles are visible to you. You need permission to <code>get ensembles</code> in
          their namespace.
        </p>
      )}
      {all.length > 0 && found.length === 0 && <p class="note">No ensemble has this name.</p>}
      {found.length > 0 && <Table ensembles={found.slice(0, rowsMax)} />}
      {found.length > rowsMax && (
        <p class="row">
          <Button onClick={() => setRowsMax(rowsMax + PAGE_ROWS)}>Show more</Button>
          <span class="weak">{countOf(found.length, "ensemble")}</span>
        </p>
      )}
    </main>
  );
}

function Table({ ensembles }: Pick<EnsembleList, "ensembles">): JSX.Element {
  return (
    <div class="card">
      <table>
        <thead>
          <tr>
            <th>Ensemble</th>
            <th>State</th>
            <th class="number">Members</th>
          </tr>
        </thead>
        <tbody>
          {ensembles.map(({ namespace, name, state, health, members }) => (
            <tr key={`${namespace}/${name}`}>
              <th scope="row" class="mono">
                <a href={`/ensembles/${namespace}/${name}/`}>{`${namespace}/${name}`}</a>
              </th>
              <td>
                <span class={`badge ${health ?? ""}`}>
                  <Plain text={state === "well" ? "healthy" : state} />
                </span>
              </td>
              <td class="number">{members}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function useChoice(): { choice: EnsembleList | undefined; failure: Failure | undefined } {
  const [choice, setChoice] = useState<EnsembleList | undefined>(undefined);
  const [failure, setFailure] = useState<Failure | undefined>(undefined);
  useEffect(() => {
    const load = (): void => {
      void requestOwn<EnsembleList>("ensembles", {})
        .then(setChoice)
        .then(
          () => setFailure(undefined),
          (error: unknown) => setFailure(Failure.of(error)),
        );
    };
    load();
    const timer = setInterval(() => {
      if (!document.hidden) load();
    }, EVERY_MS);
    return () => clearInterval(timer);
  }, []);
  return { choice, failure };
}
