/** The state of the tree: which nodes are open, which rows are visible, and which is selected. */
import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Row, RowWindow } from "../../api/tree.ts";
import { useCall, type CallState } from "../kit/use-call.ts";
import { ancestorsOf, prefixOf } from "./node-path.ts";
import { ROW_PX, Scrolling } from "./scrolling.ts";

/** Rows are asked for in steps of this size, with one step to spare on each side. */
const STEP = 20;
const ROWS_MAX = 300;
const OPEN_MAX = 500;

/** Stays when the user visits another page. */
let lastOpen: readonly string[] = ["/"];

export interface Rows {
  readonly asked: CallState<RowWindow>;
  readonly scrolling: Scrolling;
  readonly scrollPx: number;
  readonly toggle: (row: Row) => void;
  /** Selects the row that is so many rows away, as soon as it is loaded. */
  readonly move: (rows: number) => void;
}

export function useRows(
  list: RefObject<HTMLElement | null>,
  selected: string,
  select: (path: string) => void,
): Rows {
  const { scrollPx, viewPx } = useViewport(list);
  const [opened, setOpened] = useState(lastOpen);
  const open = [...new Set([...opened, ...ancestorsOf(selected)])].slice(-OPEN_MAX);
  lastOpen = open;
  useEffect(() => setOpened(open), [open.length]);
  const [from, setFrom] = useState(0);
  const count = Math.min(ROWS_MAX, Math.ceil(viewPx / ROW_PX) + 3 * STEP);
  const asked = useCall("followRows", viewPx === 0 ? null : { open, selected, from, count });
  const { result: window, isCurrent } = asked;
  const scrolling = new Scrolling(window?.total ?? 0, viewPx);
  const wantedFrom = Math.max(0, Math.floor(scrolling.rowAt(scrollPx) / STEP - 1) * STEP);
  // A new request aborts the previous one. Without this wait, fast scrolling would load nothing.
  useEffect(() => {
    if (isCurrent) setFrom(wantedFrom);
  }, [wantedFrom, isCurrent]);
  const reveal = (row: number): void => {
    list.current?.scrollTo({ top: scrolling.reveal(row, list.current.scrollTop) });
  };
  const revealed = useRef("");
  /** `move` has revealed this row. The user may scroll away before the response for it comes. */
  const reached = useRef("");
  const [goal, setGoal] = useState<number | null>(null);
  useLayoutEffect(() => {
    const row = goal === null ? undefined : window?.rows[goal - window.from];
    if (row !== undefined) {
      setGoal(null);
      reached.current = row.path;
      select(row.path);
    }
    const index = isCurrent && goal === null ? (window?.selected ?? null) : null;
    if (index === null || viewPx === 0 || revealed.current === selected) return;
    revealed.current = selected;
    if (reached.current !== selected) reveal(index);
    reached.current = "";
  });
  const move = (rows: number): void => {
    if (window === undefined) return;
    const at = window.rows.findIndex(({ path }) => path === selected);
    const start = goal ?? (at < 0 ? (window.selected ?? 0) : window.from + at);
    const index = Math.max(0, Math.min(window.total - 1, start + rows));
    reveal(index);
    setGoal(index);
  };
  const toggle = ({ path }: Row): void => {
    const isBelow = (other: string): boolean => other.startsWith(prefixOf(path));
    const isOpen = open.includes(path);
    if (isOpen && isBelow(selected)) select(path);
    setOpened(isOpen ? open.filter((each) => each !== path && !isBelow(each)) : [...open, path]);
  };
  return { asked, scrolling, scrollPx, toggle, move };
}

function useViewport(list: RefObject<HTMLElement | null>): { scrollPx: number; viewPx: number } {
  const [viewport, setViewport] = useState({ scrollPx: 0, viewPx: 0 });
  useLayoutEffect(() => {
    const element = list.current;
    if (element === null) return undefined;
    const measure = (): void => {
      setViewport({ scrollPx: element.scrollTop, viewPx: element.clientHeight });
    };
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    element.addEventListener("scroll", measure, { passive: true });
    measure();
    return () => observer.disconnect();
  }, []);
  return viewport;
}
