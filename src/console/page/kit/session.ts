/** Tells components who is logged in. */
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { SessionView } from "../../api/session.ts";

export const SessionContext = createContext<SessionView>({ name: "", ensemble: "", lacks: {} });

export function useSession(): SessionView {
  return useContext(SessionContext);
}
