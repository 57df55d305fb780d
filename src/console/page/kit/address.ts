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

export function navigate(href: string, { replace = false } = {}): void {
  history[replace ? "replaceState" : "pushState"](null, "", href);
  dispatchEvent(new Event("popstate"));
}

export function useRoute(): Route {
  const [route, setRoute] = useState(readRoute);
  useEffect(() => {
    const update = (): void => setRoute(readRoute());
    addEventListener("popstate", update);
    return () => removeEventListener("popstate", update);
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
  const [page = "", ...names] = location.pathname.slice(BASE.length).split("/").filter(Boolean);
  const path = `/${names.map(decode).join("/")}`;
  return { page, path, query: new URLSearchParams(location.search) };
}

function decode(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
