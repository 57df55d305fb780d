/** Draws lines over time with uPlot. The page loads this file only when it shows a plot. */
import uPlot from "uplot";
import type { Line, Plots } from "../../api/overview.ts";

export interface ChartOptions {
  readonly lines: number;
  readonly format: (value: number) => string;
  /** True if the axis has only whole numbers. */
  readonly isWhole: boolean;
  /** Gets the step under the pointer, or null. */
  readonly onPoint: (step: number | null) => void;
}

export interface Chart {
  readonly show: (time: Pick<Plots, "fromMs" | "stepMs">, lines: readonly Line[]) => void;
  readonly destroy: () => void;
}

const FONT = '11px system-ui, "Liberation Sans", sans-serif';
/** The distances between marks that the labels can show exactly. */
const VALUE_STEPS = [0.1, 1, 10, 100, 1e3, 1e4, 1e5, 1e6].flatMap((it) => [it, 2 * it, 5 * it]);
const SECOND_STEPS = [5, 10, 15, 30, 60, 120, 300, 600];

/** Draws into `area`, in the colours of the swatches of the figure around it. */
export function createChart(area: HTMLElement, options: ChartOptions): Chart {
  const size = () => ({ width: area.clientWidth, height: area.clientHeight });
  const plot = new uPlot({ ...size(), ...describeChart(area, options) }, [[]], area);
  const redraw = (): void => plot.redraw(false);
  const resizes = new ResizeObserver(() => plot.setSize(size()));
  const themes = new MutationObserver(redraw);
  const dark = matchMedia("(prefers-color-scheme: dark)");
  resizes.observe(area);
  themes.observe(document.documentElement, { attributeFilter: ["data-theme"] });
  dark.addEventListener("change", redraw);
  return {
    show: ({ fromMs, stepMs }, lines) => {
      if (lines.length !== options.lines) return;
      const seconds = lines[0]?.values.map((_, step) => (fromMs + step * stepMs) / 1000) ?? [];
      plot.setData([seconds, ...lines.map(({ values }) => [...values])]);
    },
    destroy: () => {
      resizes.disconnect();
      themes.disconnect();
      dark.removeEventListener("change", redraw);
      plot.destroy();
    },
  };
}

function describeChart(
  area: HTMLElement,
  { lines, format, isWhole, onPoint }: ChartOptions,
): Omit<uPlot.Options, "width" | "height"> {
  // A canvas knows no CSS variables, so each drawing reads the colours from the page.
  const swatches = area.closest("figure")?.getElementsByClassName("overview-swatch");
  const axis = { font: FONT, stroke: () => getComputedStyle(area).color, ticks: { show: false } };
  const grid = { width: 1, stroke: () => getComputedStyle(area).borderTopColor };
  // A single request must not fill the chart's height.
  const topMin = isWhole ? 10 : 1;
  const series = Array.from({ length: lines }, (_, index): uPlot.Series => {
    const stroke = () => getComputedStyle(swatches?.[index] ?? area).color;
    return {
      stroke,
      width: 1.5,
      points: { show: false, filter: isolatedPoints, size: 3, fill: stroke },
    };
  });
  return {
    padding: [8, 4, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false } },
    scales: {
      y: { range: (_, _min, max: number | null) => [0, Math.max(topMin, (max ?? 0) * 1.1)] },
    },
    series: [{}, ...series],
    axes: [
      {
        ...axis,
        size: 22,
        space: 72,
        incrs: SECOND_STEPS,
        grid: { show: false },
        values: formatTimes,
      },
      {
        ...axis,
        size: 56,
        space: 22,
        grid,
        incrs: VALUE_STEPS,
        values: (_, marks) => marks.map((mark) => (mark === 0 ? "0" : format(mark))),
      },
    ],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
  };
}

/** Returns the steps between two gaps. No line shows them, so they get a point. */
function isolatedPoints({ data }: uPlot, series: number): number[] {
  const values = Array.from(data[series] ?? []);
  const has = (step: number): boolean => typeof values[step] === "number";
  return [...values.keys()].filter((step) => has(step) && !has(step - 1) && !has(step + 1));
}

/** The last tenth gets no label, because the edge would cut it. */
function formatTimes({ scales }: uPlot, seconds: number[]): string[] {
  const { min = 0, max = 0 } = scales["x"] ?? {};
  const timeStyle = seconds.every((second) => second % 60 === 0) ? "short" : "medium";
  return seconds.map((second) => {
    if (second > max - (max - min) / 10) return "";
    return new Date(second * 1000).toLocaleTimeString(undefined, { timeStyle });
  });
}
