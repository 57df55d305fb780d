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

interface Found extends SearchStep {
  readonly root: string;
}

export function TreeSearch({ selected, onVisit, children }: Props): JSX.Element {
  const mayRead = useSession().lacks.read === undefined;
  const [text, setText] = useState("");
  const [inValues, setInValues] = useState(false);
  const [onlyBelow, setOnlyBelow] = useState(false);
  const [found, setFound] = useState<Found | null>(null);
  // A click on a result selects it, which must not move the search.
  const [pinned, setPinned] = useState<string | null>(null);
  const scope = pinned ?? selected;
  const search = useAction(inValues ? "searchValues" : "searchNames");
  const submit = (event: Event): void => {
    event.preventDefault();
    if (text === "") return;
    const root = onlyBelow ? scope : "/";
    if (onlyBelow) setPinned(root);
    let all: Found = { root, matches: [], visited: 0, denied: 0, end: null };
    setFound(all);
    void search.run({ path: root, text }, (step) => {
      all = { ...step, root, matches: [...all.matches, ...step.matches] };
      setFound(all);
      if (step.end !== null) announce(summarise(all, false));
    });
  };
  const edit = (edited: string): void => {
    setText(edited);
    if (edited !== "") return;
    search.stop();
    setFound(null);
    setPinned(null);
  };
  const limit = (isOn: boolean): void => {
    setOnlyBelow(isOn);
    setPinned(null);
  };
  return (
    <>
      <form class="row" role="search" onSubmit={submit}>
        <SearchField label="Search, or type a path" value={text} onInput={edit} />
        {search.isRunning ? <Button onClick={search.stop}>Stop</Button> : <Button>Search</Button>}
        <div class="row scope" hidden={text === ""}>
          {mayRead && <Checkbox label="Also in values" isOn={inValues} onChange={setInValues} />}
          <Checkbox
            label={
              <span>
                Only below <Plain text={scope} />
              </span>
            }
            isOn={onlyBelow}
            onChange={limit}
          />
        </div>
      </form>
      {text.startsWith("/") && (
        <a class="go" href={hrefOf("tree", text)} onClick={onVisit}>
          Go to <Plain text={text} />
        </a>
      )}
      <Problem of={search.failure} />
      {found === null ? (
        children
      ) : (
        <Results found={found} isRunning={search.isRunning} onVisit={onVisit} />
      )}
    </>
  );
}

interface ResultsProps {
  readonly found: Found;
  readonly isRunning: boolean;
  readonly onVisit: () => void;
}

function Results({ found, isRunning, onVisit }: ResultsProps): JSX.Element {
  return (
    <section class="results" aria-label="Results">
      <p class="weak">
        <Plain text={summarise(found, isRunning)} />
      </p>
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

function summarise({ root, matches, visited, denied, end }: Found, isRunning: boolean): string {
  const count = `${countOf(matches.length, "match", "matches")} in ${countOf(visited, "znode")}`;
  const place = root === "/" ? "" : ` below ${root}`;
  const none = isRunning ? " so far." : ". The search was stopped.";
  const ends = { complete: ".", enough: ". There are more: narrow the search.", none };
  const closed = denied === 0 ? "" : ` ACLs hide ${countOf(denied, "znode")}.`;
  return count + place + ends[end ?? "none"] + closed;
}
