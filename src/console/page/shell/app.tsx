/** Shows the login, or the frame with the page that the address names. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { SessionView } from "../../api/session.ts";
import { BASE, hrefOf, useRoute } from "../kit/address.ts";
import { Button } from "../kit/button.tsx";
import { requestOwn } from "../kit/request.ts";
import { SessionContext } from "../kit/session.ts";
import { Plain, Problem, announce } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { useShortcut } from "../kit/use-shortcut.ts";
import { Ensembles } from "./ensembles.tsx";
import { Help } from "./help.tsx";
import { Login, useLogin } from "./login.tsx";
import { pages } from "./pages.ts";

export function App(): JSX.Element {
  const login = useLogin();
  if (login.hint !== null) return <Login {...login} />;
  return login.isChecking ? <Top /> : <Console key={login.count} />;
}

function Console(): JSX.Element {
  const { result: session, failure } = useCall("session", {}, { everyMs: 30_000 });
  const route = useRoute();
  const page = pages.find(({ name }) => name === route.page);
  const isChoosing = BASE === "" && failure?.code === "notFound";
  const title = isChoosing ? "Ensembles" : (page?.title ?? "No such page");
  useEffect(() => {
    document.title = [title, session?.ensemble ?? "Ensemble"].join(" · ");
    announce(title);
  }, [title, session?.ensemble]);
  if (isChoosing) {
    return (
      <>
        <Top />
        <Ensembles logOut={<LogOut />} />
      </>
    );
  }
  if (session === undefined) {
    return (
      <>
        <Top />
        <main class="stack">
          <Problem of={failure?.code === "notLoggedIn" ? undefined : failure} />
          {(failure?.code === "notAllowed" || failure?.code === "notFound") && (
            <p class="row">
              {BASE !== "" && <a href="/">All ensembles</a>}
              <LogOut />
            </p>
          )}
        </main>
      </>
    );
  }
  return (
    <SessionContext value={session}>
      <Top session={session} current={route.page} />
      <main id="main" class={`stack page-${route.page}`} tabIndex={-1}>
        <h1 class={page && "unseen"}>{title}</h1>
        {page && <page.View route={route} />}
      </main>
    </SessionContext>
  );
}

function Top({ session, current }: { session?: SessionView; current?: string }): JSX.Element {
  const [showsHelp, setShowsHelp] = useState(false);
  useShortcut("?", () => setShowsHelp(true));
  return (
    <header class="top">
      {session && (
        <a class="skip" href="#main">
          Skip to the content
        </a>
      )}
      <span class="brand">Ensemble</span>
      {session && (
        <>
          <span class="site mono" title={session.ensemble}>
            {BASE === "" ? (
              session.ensemble
            ) : (
              <a href="/" title="Choose another ensemble">
                {session.ensemble}
              </a>
            )}
          </span>
          <nav aria-label="Pages">
            {pages.map(({ name, title }) => (
              <a href={hrefOf(name)} aria-current={name === current ? "page" : undefined}>
                {title}
              </a>
            ))}
          </nav>
          <span class="user">
            {session.lacks.edit !== undefined && (
              <span class="badge" title={session.lacks.read ?? session.lacks.edit}>
                {session.lacks.read === undefined ? "read-only" : "no values"}
              </span>
            )}
            <span class="name weak" title={session.name}>
              <Plain text={session.name} />
            </span>
            <Button look="quiet" onClick={() => setShowsHelp(true)}>
              Help
            </Button>
            <LogOut />
          </span>
        </>
      )}
      {showsHelp && <Help onClose={() => setShowsHelp(false)} />}
    </header>
  );
}

function LogOut(): JSX.Element {
  const logOut = (): void => void requestOwn("logout", {}).finally(() => location.reload());
  return (
    <Button look="quiet" onClick={logOut}>
      Log out
    </Button>
  );
}
