/** The recipes below a path, and how far the scan for them has come. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { countOf, formatCount } from "../../../base/index.ts";
import type { RecipeList as List, RecipeView, ScanProgress } from "../../api/recipes.ts";
import { hrefOf, navigate } from "../kit/address.ts";
import { Button } from "../kit/button.tsx";
import { Pager } from "../kit/pagination.tsx";
import { SearchField } from "../kit/search-field.tsx";
import { Plain, Problem } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { Age, State } from "./summary.tsx";
import { wordings } from "./wording.ts";

export function RecipeList({ path }: { readonly path: string }): JSX.Element {
  const [{ filter, from }, setPlace] = useState({ filter: "", from: 0 });
  const { result: list, failure } = useCall("followRecipes", { path, filter, from });
  const isPath = filter.startsWith("/");
  const narrow = (event: Event): void => {
    event.preventDefault();
    if (isPath) navigate(hrefOf("locks", filter.replace(/(?<=^\/|[^/])\/+$/u, "")));
  };
  return (
    <section class="card stack" aria-label="Recipes">
      <h2>
        Locks and queues
        {path !== "/" && (
          <>
            {" below "}
            <Plain text={path} />
          </>
        )}
      </h2>
      <form class="row" role="search" onSubmit={narrow}>
        <SearchField
          label="Filter, or a path to scan"
          value={filter}
          onInput={(text) => setPlace({ filter: text, from: 0 })}
        />
        {isPath && <Button>Scan this path</Button>}
      </form>
      <Problem of={failure} />
      {list === undefined && failure === undefined && <p class="weak">Scanning…</p>}
      {list === null && (
        <p class="note">
          There is no znode at this path. A lock that nobody holds may have none; it shows here when
          a client takes it.
        </p>
      )}
      {list && (
        <>
          {failure !== undefined && <p class="weak">This is the last known state.</p>}
          {list.total === 0 ? (
            <Nothing list={list} isFiltered={filter !== ""} />
          ) : (
            <ul class="recipe-rows">
              {list.recipes.map((recipe) => (
                <Row key={recipe.path} recipe={recipe} />
              ))}
            </ul>
          )}
          <Pager list={list} onMove={(to) => setPlace({ filter, from: to })} />
          <Progress scan={list.scan} />
        </>
      )}
    </section>
  );
}

function Row({ recipe }: { readonly recipe: RecipeView }): JSX.Element {
  const { path, kind, waiting } = recipe;
  return (
    <li class="recipe-row">
      <a class="mono" href={hrefOf("locks", path)}>
        <Plain text={path} />
      </a>
      <span>
        <span class="badge">{wordings[kind].title}</span>
      </span>
      <span class="recipe-state">
        <State recipe={recipe} />{" "}
        {kind !== "queue" && waiting.total > 0 && (
          <span class="badge accent">{formatCount(waiting.total)} waiting</span>
        )}
      </span>
      <Age recipe={recipe} />
    </li>
  );
}

function Nothing({ list, isFiltered }: { list: List; isFiltered: boolean }): JSX.Element | null {
  if (!list.scan.isDone) return null;
  if (isFiltered) return <p class="note">No path matches the filter.</p>;
  return (
    <p class="note">
      No lock, election, queue or group is in use here. A lock has znodes only while a client holds
      it. To see one, run <code>ensemble lock /demo -- sleep 600</code>.
    </p>
  );
}

function Progress({ scan }: { readonly scan: ScanProgress }): JSX.Element {
  const { visited, skipped, denied, isDone } = scan;
  const nodes = countOf(visited, "znode");
  return (
    <>
      <p class="weak">
        {isDone
          ? `Scanned ${nodes}. The scan repeats while this page is open.`
          : `Scanning… ${nodes} so far.`}
        {denied > 0 && ` ACLs hide ${countOf(denied, "znode")} from it.`}
      </p>
      {skipped > 0 && (
        <p class="note warn">
          The scan skipped {countOf(skipped, "subtree")} to limit server load. Enter a path above to
          narrow it.
        </p>
      )}
    </>
  );
}
