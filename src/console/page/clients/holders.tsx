/** Tells a lock's holders from its waiters, which the filter finds alike. */
import type { JSX } from "preact";
import { formatCount } from "../../../base/index.ts";
import type { RecipeView } from "../../api/recipes.ts";
import { hrefOf } from "../kit/address.ts";
import { Plain } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { wordings } from "../locks/wording.ts";

/** Returns the lock, semaphore or election at a path; null if none is known to be there. */
export function useLockAt(path: string | null): RecipeView | null {
  const input = path === null ? null : { path, activeFrom: 0, waitingFrom: 0 };
  const { result, isCurrent, failure } = useCall("followRecipe", input);
  if (!result || !isCurrent || failure !== undefined) return null;
  return wordings[result.kind].one === null ? null : result;
}

/** Returns the word for a session that holds the lock; null for any other. */
export function roleIn(lock: RecipeView | null, id: string): string | null {
  if (lock?.active.entries.some(({ session }) => session === id) !== true) return null;
  return lock.kind === "election" ? "leader" : "holder";
}

/** Names the holders, whose rows may be on another page. */
export function Holders({ lock }: { readonly lock: RecipeView }): JSX.Element {
  const { path, kind, active, waiting } = lock;
  const { title, one, idle } = wordings[kind];
  const sessions = new Set(active.entries.flatMap(({ session }) => session ?? []));
  const unlisted = active.total - active.entries.length;
  return (
    <p class="note">
      <a href={hrefOf("locks", path)}>
        {title} <Plain text={path} />
      </a>
      : {active.total === 0 ? idle : one}
      {[...sessions].map((session, at) => (
        <span key={session}>
          {at === 0 ? " " : ", "}
          <a class="mono" href={hrefOf("clients", "/", { filter: session })}>
            {session}
          </a>
        </span>
      ))}
      {unlisted > 0 && ` and ${formatCount(unlisted)} more`}; {formatCount(waiting.total)} waiting.
    </p>
  );
}
