/** The Locks and queues page. Its path is that of one recipe, or of a part of the tree to scan. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { hrefOf, type Route } from "../kit/address.ts";
import { Problem } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { RecipeList } from "./recipe-list.tsx";
import { RecipePane } from "./recipe-pane.tsx";

const TICK_MS = 1000;

export function LocksPage({ route: { path } }: { readonly route: Route }): JSX.Element {
  // Ages grow while nothing else changes.
  const [, setNowMs] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setNowMs(Date.now()), TICK_MS);
    return () => clearInterval(timer);
  }, []);
  return path === "/" ? <RecipeList path={path} /> : <AtPath key={path} path={path} />;
}

function AtPath({ path }: { readonly path: string }): JSX.Element {
  const [pages, setPages] = useState({ activeFrom: 0, waitingFrom: 0 });
  const { result: recipe, failure } = useCall("followRecipe", { path, ...pages });
  const [back, setBack] = useState<HTMLElement | null>(null);
  // The link that led here is gone, and the focus with it.
  useEffect(() => back?.focus(), [back]);
  return (
    <>
      <p ref={setBack} tabIndex={-1}>
        <a href={hrefOf("locks")}>‹ All locks and queues</a>
      </p>
      {recipe === null ? <RecipeList path={path} /> : <Problem of={failure} />}
      {recipe === undefined && failure === undefined && <p class="weak">Loading…</p>}
      {recipe && failure && <p class="weak">This is the last known state.</p>}
      {recipe && <RecipePane recipe={recipe} onMove={(to) => setPages({ ...pages, ...to })} />}
    </>
  );
}
