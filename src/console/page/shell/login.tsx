/** Asks for a token, or takes it from the address. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Button } from "../kit/button.tsx";
import { Failure, LOGIN_NEEDED, requestOwn } from "../kit/request.ts";
import { Problem } from "../kit/text.tsx";

export interface LoginState {
  /** True if the token of the address is being checked. */
  readonly isChecking: boolean;
  /** Where a token comes from; null if no login is needed. */
  readonly hint: string | null;
  readonly failure: Failure | undefined;
  /** Grows with each login. */
  readonly count: number;
  readonly logIn: (token: string) => void;
}

export function useLogin(): LoginState {
  const [isChecking, setChecking] = useState(() => tokenOfAddress() !== null);
  const [hint, setHint] = useState<string | null>(null);
  const [failure, setFailure] = useState<Failure | undefined>(undefined);
  const [count, setCount] = useState(0);
  const logIn = (token: string): void => {
    const succeed = (): void => {
      setHint(null);
      setFailure(undefined);
      setCount((before) => before + 1);
    };
    void requestOwn("login", { token })
      .then(succeed, (error: unknown) => setFailure(Failure.of(error)))
      .finally(() => setChecking(false));
  };
  useEffect(() => {
    const takeToken = (): void => {
      const token = tokenOfAddress();
      if (token === null) return;
      // The address can now be shared and bookmarked.
      history.replaceState(null, "", location.pathname + location.search);
      logIn(token);
    };
    const ask = (event: Event): void => setHint((event as CustomEvent<string>).detail);
    addEventListener(LOGIN_NEEDED, ask);
    addEventListener("hashchange", takeToken);
    takeToken();
  }, []);
  return { isChecking, hint, failure, count, logIn };
}

export function Login({ hint, failure, logIn }: LoginState): JSX.Element {
  const [text, setText] = useState("");
  const submit = (event: Event): void => {
    event.preventDefault();
    // People paste the whole address too.
    logIn(text.trim().replace(/^.*#token=/u, ""));
  };
  return (
    <main class="login">
      <form class="card stack" onSubmit={submit}>
        <h1 class="brand">Ensemble</h1>
        <p class="weak">{hint}</p>
        <label class="field">
          Token
          <input
            type="password"
            autocomplete="off"
            required
            autofocus
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </label>
        <Problem of={failure} />
        <Button look="primary">Log in</Button>
      </form>
    </main>
  );
}

function tokenOfAddress(): string | null {
  return /^#token=(.+)$/u.exec(location.hash)?.[1] ?? null;
}
