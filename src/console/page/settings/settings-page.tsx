/** The Settings page: each key with its value on all servers, and its documentation. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { countOf } from "../../../base/index.ts";
import type { Setting, SettingsView } from "../../api/settings.ts";
import { Button } from "../kit/button.tsx";
import { Checkbox } from "../kit/checkbox.tsx";
import { Gaps } from "../kit/gaps.tsx";
import { Pagination } from "../kit/pagination.tsx";
import { SearchField } from "../kit/search-field.tsx";
import { Problem, Stale } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { SettingRow, Warning, awaitsRestart } from "./setting-row.tsx";

const EVERY_MS = 10_000;
const PAGE_SIZE = 50;

export function SettingsPage(): JSX.Element {
  const { result: view, failure, staleSinceMs } = useCall("settings", {}, { everyMs: EVERY_MS });
  return (
    <>
      <Problem of={failure} />
      <Stale sinceMs={staleSinceMs} />
      {view ? <Keys view={view} /> : !failure && <p class="card weak">Loading…</p>}
      {view && view.risks.length > 0 && (
        <section class="card stack" aria-labelledby="safety-report">
          <h2 id="safety-report">Safety report</h2>
          <p class="weak">These risks may be acceptable on a trusted network.</p>
          <ul class="risk-list">
            {view.risks.map((risk) => (
              <li>
                <Warning of={risk} all={view.servers} />
              </li>
            ))}
          </ul>
        </section>
      )}
    </>
  );
}

function Keys({ view }: { readonly view: SettingsView }): JSX.Element {
  const [choice, setChoice] = useState({
    search: "",
    onlyChanged: true,
    onlyDiffering: false,
    page: 0,
  });
  const choose = (change: Partial<typeof choice>) => setChoice({ ...choice, page: 0, ...change });
  const found = view.settings.filter((one) => matches(one, choice.search));
  const chosen = found.filter((one) => {
    const isOfNote = one.isChanged || one.warnings.length > 0 || awaitsRestart(one);
    return (isOfNote || !choice.onlyChanged) && (one.differs || !choice.onlyDiffering);
  });
  const skipped = choice.page * PAGE_SIZE;
  const shown = chosen.slice(skipped, skipped + PAGE_SIZE);
  const hidden = found.length - chosen.length;
  return (
    <section class="card stack settings" aria-labelledby="settings-summary">
      <div class="row">
        <h2 id="settings-summary">{countOf(chosen.length, "key")}</h2>
        <SearchField
          label="Key, value or description"
          value={choice.search}
          onInput={(search) => choose({ search })}
        />
        <Checkbox
          label="Only non-default values"
          isOn={choice.onlyChanged}
          onChange={(onlyChanged) => choose({ onlyChanged })}
        />
        {view.servers.length > 1 && (
          <Checkbox
            label="Only where servers differ"
            isOn={choice.onlyDiffering}
            onChange={(onlyDiffering) => choose({ onlyDiffering })}
          />
        )}
      </div>
      {view.warnings.map((warning) => (
        <p class="note warn">
          <Warning of={warning} all={view.servers} />
        </p>
      ))}
      <Gaps of={view.gaps} />
      {shown.length > 0 && <Table shown={shown} all={view.servers} />}
      <Pagination
        skipped={skipped}
        shown={shown.length}
        total={chosen.length}
        hasNext={skipped + PAGE_SIZE < chosen.length}
        onTurn={(step) => choose({ page: choice.page + step })}
      />
      {found.length === 0 && <p class="weak">No key matches the search.</p>}
      {hidden > 0 && (
        <div class="row">
          <span class="weak">{countOf(hidden, "more key is", "more keys are")} hidden.</span>
          <Button onClick={() => choose({ onlyChanged: false, onlyDiffering: false })}>
            Show all
          </Button>
        </div>
      )}
    </section>
  );
}

function Table({ shown, all }: { shown: readonly Setting[]; all: readonly string[] }): JSX.Element {
  return (
    <table aria-label="Settings">
      <thead>
        <tr>
          <th>Key</th>
          <th>Value</th>
          <th>Default</th>
          <th>Change requires</th>
        </tr>
      </thead>
      <tbody>
        {shown.map((setting) => (
          <SettingRow key={setting.key} setting={setting} all={all} />
        ))}
      </tbody>
    </table>
  );
}

function matches({ key, doc, section, values }: Setting, search: string): boolean {
  const text = [key, doc, section, ...values.map((value) => value.text)].join(" ").toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/u)
    .every((word) => text.includes(word));
}
