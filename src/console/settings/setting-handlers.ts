/** Handles the call of the Settings page. */
import { ResponseCache, gapsOf, reachServers } from "../../admin/actions/index.ts";
import type { UnavailableServer } from "../../admin/actions/index.ts";
import type { settingCalls } from "../api/settings.ts";
import type { Handlers } from "../handler.ts";
import { askSettings } from "./ask-settings.ts";
import { joinSettings, type ReportedSettings } from "./join-settings.ts";

export const settingHandlers: Handlers<typeof settingCalls> = {
  async settings(_, { ensemble }) {
    const reached = await reachServers(ensemble);
    const asked = reached.servers.map(async (server) => {
      const ask = () => askSettings(server);
      return [
        server.name,
        await ensemble.part(ResponseCache).get(["settings", server.name], ask),
      ] as const;
    });
    const lacks: UnavailableServer[] = [...reached.lacks];
    const all: ReportedSettings[] = [];
    for (const [name, answer] of await Promise.all(asked)) {
      if (answer.ok) all.push(answer.value);
      const lack = answer.ok ? answer.value.lack : `Cannot read settings: ${answer.message}.`;
      if (lack !== null) lacks.push([name, lack]);
    }
    return { ...joinSettings(all), gaps: gapsOf(lacks) };
  },
};
