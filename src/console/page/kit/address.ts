/** The address of the page. On Kubernetes it begins with the ensemble's namespace and name. */
import { useEffect, useState } from "preact/hooks";

export const BASE = /^\/ensembles\/[^/]+\/[^/]+/u.exec(location.pathname)?.[0] ?? "";

export interface Route {
  /** The name of the page: "tree", or "" for the first. */
  readonly page: string;
  /** The rest, as the path of a node: "/" if there is none. */
  readonly path: string;
  readonly query: URLSearchParams;
}

/** Returns the address of a page. `path` may be that of any node. */
export function hrefOf(page: string, path = "/", query: Record<string, string> = {}): string {
  const rest = path === "/" ? "" : path.toWellFormed().split("/").map(encodeURIComponent).join("/");
  const search = new URLSearchParams(query).toString();
  return `${BASE}/${page}${rest}${search === "" ? "" : `?${search}`}`;
}

/** Browsers throttle history updates that come at key-repeat rate. */
const REPLACE_MS = 200;
const NAVIGATED = "navigated";

/** An address that the page shows already, and that the browser gets soon. */
let pending: { readonly href: string; readonly timer: ReturnType<typeof setTimeout> } | undefined;

export function navigate(href: string, { replace = false } = {}): void {
  if (replace) {
    pending = { href, timer: pending?.timer ?? setTimeout(writePending, REPLACE_MS) };
  } else {
    writePending();
    history.pushState(null, "", href);
  }
  dispatchEvent(new Event(NAVIGATED));
}

function writePending(): void {
  if (pending !== undefined) history.replaceState(null, "", pending.href);
  dropPending();
}

function dropPending(): void {
  clearTimeout(pending?.timer);
  pending = undefined;
}

export function useRoute(): Route {
  const [route, setRoute] = useState(readRoute);
  useEffect(() => {
    const listening = new AbortController();
    const update = (): void => setRoute(readRoute());
    const goBack = (): void => {
      dropPending();
      update();
    };
    const { signal } = listening;
    addEventListener(NAVIGATED, update, { signal });
    addEventListener("popstate", goBack, { signal });
    return () => listening.abort();
  }, []);
  return route;
}

/** Makes plain links to the console's pages work without a reload. */
export function followLink(event: MouseEvent): void {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  const href = link?.getAttribute("href") ?? "";
  const isPlain = !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
  const isOwn =
    href.startsWith(`${BASE}/`) && !/^\/(?:assets|ensembles)\//u.test(href.slice(BASE.length));
  if (!isPlain || !isOwn) return;
  event.preventDefault();
  navigate(href);
}

function readRoute(): Route {
  const { pathname, searchParams } = new URL(pending?.href ?? location.href, location.href);
  const [page = "", ...names] = pathname.slice(BASE.length).split("/").filter(Boolean);
  const path = `/${names.map(decode).join("/")}`;
  return { page, path, query: searchParams };
}

function decode(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
