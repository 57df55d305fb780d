/** One key in the table of settings. */
import type { JSX } from "preact";
import type { Setting, SettingValue, SettingWarning } from "../../api/settings.ts";
import { serversText } from "../kit/gaps.tsx";
import { Plain } from "../kit/text.tsx";

/** The servers that responded. A row names servers only if it applies to a subset. */
type All = readonly string[];

const needs = { reload: "a reload", restart: "a restart", noEffect: "–" } as const;

export function SettingRow({ setting, all }: { setting: Setting; all: All }): JSX.Element {
  const { key, doc, values, warnings, takes } = setting;
  return (
    <tr>
      <td class="setting-key">
        <div class="row">
          <strong class="mono">
            <Plain text={key} />
          </strong>
          {setting.differs && <span class="badge warn">servers differ</span>}
          {awaitsRestart(setting) && <span class="badge accent">restart pending</span>}
        </div>
        <p class="weak">
          {doc.split("`").map((part, index) => (index % 2 === 0 ? part : <code>{part}</code>))}
        </p>
        {warnings.map((warning) => (
          <p class={warning.isGrave ? "note bad" : "note warn"}>
            <Warning of={warning} all={all} />
          </p>
        ))}
      </td>
      <td class="setting-values" data-label="Value">
        {values.length === 0 && <span class="unknown">Not reported</span>}
        {values.map((value) => (
          <Value of={value} setting={setting} all={all} />
        ))}
      </td>
      <td class="weak" data-label="Default">
        {setting.default === null ? "none" : <Text text={setting.default} unit={setting.unit} />}
      </td>
      <td class={takes === "reload" ? undefined : "weak"} data-label="Change requires">
        {needs[takes]}
      </td>
    </tr>
  );
}

export function awaitsRestart({ values }: Setting): boolean {
  return values.some(({ next }) => next !== undefined);
}

export function Warning({ of, all }: { of: SettingWarning; all: All }): JSX.Element {
  const isOfAll = of.servers.length === all.length;
  return <Plain text={isOfAll ? of.text : `${serversText(of.servers)}: ${of.text}`} />;
}

function Value(props: { of: SettingValue; setting: Setting; all: All }): JSX.Element {
  const { text, next, servers, sources } = props.of;
  const { unit, default: preset } = props.setting;
  const show = (value: string | null): JSX.Element => {
    if (value !== null) return <Text text={value} unit={unit} />;
    if (preset === null) return <span class="weak">not set</span>;
    return (
      <>
        <Text text={preset} unit={unit} /> <span class="weak">(default)</span>
      </>
    );
  };
  // Show only file names, because directories often differ between servers.
  const places = new Set(sources.map((source) => source.replace(/^.*[/\\]/u, "")));
  const where = [...(servers.length < props.all.length ? [serversText(servers)] : []), ...places];
  return (
    <div>
      {show(text)}
      {next !== undefined && next !== text && <>, after a restart {show(next)}</>}
      {where.length > 0 && (
        <small class="weak" title={sources.join("\n")}>
          <Plain text={where.join(" · ")} />
        </small>
      )}
    </div>
  );
}

function Text({ text, unit }: { text: string; unit: string | null }): JSX.Element {
  if (text === "***") return <span class="unknown">set (redacted)</span>;
  if (text === "") return <span class="weak">empty</span>;
  return (
    <>
      <span class="mono">
        <Plain text={text} />
      </span>
      {unit !== null && /^\d+$/u.test(text) && (
        <span class="weak"> {text === "1" ? unit.replace(/(?<=\w\w)s$/u, "") : unit}</span>
      )}
    </>
  );
}
