/** Searches the tree. The results take the place of the rows until the field is emptied. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { countOf } from "../../../base/index.ts";
import type { SearchStep } from "../../api/tree.ts";
import { hrefOf } from "../kit/address.ts";
import { Button } from "../kit/button.tsx";
import { Checkbox } from "../kit/checkbox.tsx";
import { SearchField } from "../kit/search-field.tsx";
import { useSession } from "../kit/session.ts";
import { Plain, Problem, announce } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";

interface Props {
  readonly selected: string;
  readonly onVisit: () => void;
  readonly children: ComponentChildren;
}

export function TreeSearch({ selected, onVisit, children }: Props): JSX.Element {
  const mayRead = useSession().lacks.read === undefined;
  const [text, setText] = useState("");
  const [inValues, setInValues] = useState(false);
  const [onlyBelow, setOnlyBelow] = useState(false);
  const [found, setFound] = useState<SearchStep | null>(null);
  const search = useAction(inValues ? "searchValues" : "searchNames");
  const submit = (event: Event): void => {
    event.preventDefault();
    if (text === "") return;
    const root = onlyBelow ? selected : "/";
    let all: SearchStep = { matches: [], visited: 0, denied: 0, end: null };
    setFound(all);
    void search.run({ path: root, text }, (step) => {
      all = { ...step, matches: [...all.matches, ...step.matches] };
      setFound(all);
      if (step.end !== null) announce(summarise(all));
    });
  };
  const edit = (edited: string): void => {
    setText(edited);
    if (edited !== "") return;
    search.stop();
    setFound(null);
  };
  return (
    <>
      <form class="row" role="search" onSubmit={submit}>
        <SearchField label="Search, or type a path" value={text} onInput={edit} />
        {search.isRunning ? <Button onClick={search.stop}>Stop</Button> : <Button>Search</Button>}
        <div class="row scope" hidden={text === ""}>
          {mayRead && <Checkbox label="Also in values" isOn={inValues} onChange={setInValues} />}
          <Checkbox
            label="Only below the selected znode"
            isOn={onlyBelow}
            onChange={setOnlyBelow}
          />
        </div>
      </form>
      {text.startsWith("/") && (
        <a class="go" href={hrefOf("tree", text)} onClick={onVisit}>
          Go to <Plain text={text} />
        </a>
      )}
      <Problem of={search.failure} />
      {found === null ? children : <Results found={found} onVisit={onVisit} />}
    </>
  );
}

function Results({ found, onVisit }: { found: SearchStep; onVisit: () => void }): JSX.Element {
  return (
    <section class="results" aria-label="Results">
      <p class="weak">{summarise(found)}</p>
      <ul>
        {found.matches.map(({ path, excerpt }) => (
          <li>
            <a href={hrefOf("tree", path)} onClick={onVisit}>
              <Plain text={path} />
            </a>
            <div class="mono weak">{excerpt !== null && <Plain text={excerpt} />}</div>
          </li>
        ))}
      </ul>
    </section>
  );
}

function summarise({ matches, visited, denied, end }: SearchStep): string {
  const count = `${countOf(matches.length, "match", "matches")} in ${countOf(visited, "znode")}`;
  const ends = { complete: ".", enough: ". There are more: narrow the search.", none: " so far." };
  const closed = denied === 0 ? "" : ` ACLs hide ${countOf(denied, "znode")}.`;
  return count + ends[end ?? "none"] + closed;
}
