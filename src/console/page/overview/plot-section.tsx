/** Plots of the last minutes, each with its current values below it. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { formatCount, formatDuration } from "../../../base/index.ts";
import type { PlotMetric, MemberView, Plots } from "../../api/overview.ts";
import { Plain, Time } from "../kit/text.tsx";
import type { Chart } from "./chart.ts";
import { Swatch } from "./swatch.tsx";

interface Props {
  readonly plots: Plots;
  readonly members: readonly MemberView[];
}

interface PlotProps extends Props {
  readonly metric: PlotMetric;
  readonly title: string;
  readonly remark: string;
}

export function PlotSection(props: Props): JSX.Element {
  const { means, missing, stepMs, lines } = props.plots;
  const spanMs = (lines.requests[0]?.values.length ?? 0) * stepMs;
  const some = means.length === 0 ? "p99" : `p99; mean for ${means.join(", ")}`;
  const writes = means.length === props.members.length ? "mean" : some;
  return (
    <section class="card stack" aria-label="Load">
      <div class="row">
        <h2 class="grow">Load</h2>
        <span class="weak">Last {formatDuration(spanMs)}</span>
      </div>
      <div class="overview-plots">
        <Plot {...props} metric="requests" title="Requests" remark="per second" />
        <Plot {...props} metric="writeMs" title="Write latency" remark={writes} />
        <Plot {...props} metric="syncMs" title="Fsync time" remark="mean" />
        <Plot {...props} metric="outstanding" title="Outstanding" remark="requests" />
      </div>
      {missing.map(({ unknown }) => (
        <p class="unknown">
          <Plain text={unknown} />
        </p>
      ))}
    </section>
  );
}

function Plot({ plots, members, metric, title, remark }: PlotProps): JSX.Element {
  const area = useRef<HTMLDivElement | null>(null);
  const [chart, setChart] = useState<Chart | "failed" | null>(null);
  const [hovered, setHovered] = useState<number | null>(null);
  const lines = plots.lines[metric];
  const isTime = metric.endsWith("Ms");
  const format = isTime ? formatDuration : formatCount;
  useEffect(() => {
    const options = { lines: lines.length, format, isWhole: !isTime, onPoint: setHovered };
    const made = import("./chart.ts").then(
      ({ createChart }) => area.current && createChart(area.current, options),
      () => "failed" as const,
    );
    void made.then(setChart);
    return () => {
      setChart(null);
      void made.then((old) => old !== "failed" && old?.destroy());
    };
  }, [lines.length]);
  useEffect(() => {
    if (chart !== "failed") chart?.show(plots, lines);
  }, [chart, plots]);
  const isEmpty = lines.every(({ values }) => values.every((value) => value === null));
  const empty = isEmpty ? "No data in this period" : null;
  const notice = chart === "failed" ? "Reload the page to see the plot" : empty;
  return (
    <figure aria-label={title}>
      <figcaption class="row">
        <h3>{title}</h3>
        <span class="weak grow">
          <Plain text={remark} />
        </span>
        <span class="weak">
          {hovered !== null && <Time ms={plots.fromMs + hovered * plots.stepMs} />}
        </span>
      </figcaption>
      <div class="overview-area">
        <div ref={area} class="overview-canvas" aria-hidden="true" />
        {notice !== null && <p class="unknown">{notice}</p>}
      </div>
      <ul class="overview-figures">
        {lines.map(({ values, now }, index) => {
          const value = hovered === null ? now : (values[hovered] ?? null);
          return (
            <li>
              <Swatch index={index} />
              <span class="weak">
                <Plain text={members[index]?.title ?? ""} />
              </span>{" "}
              <b>{value === null ? "–" : format(value)}</b>
            </li>
          );
        })}
      </ul>
    </figure>
  );
}
