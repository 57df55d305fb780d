/** The handlers for all calls. */
import type { AllCalls } from "./api/calls.ts";
import { backupHandlers } from "./backups/backup-handlers.ts";
import { clientHandlers } from "./clients/client-handlers.ts";
import { diagnosisHandlers } from "./diagnosis/diagnosis-handlers.ts";
import type { Handlers } from "./handler.ts";
import { overviewHandlers } from "./overview/overview-handlers.ts";
import { recipeHandlers } from "./recipes/recipe-handlers.ts";
import { settingHandlers } from "./settings/setting-handlers.ts";
import { treeHandlers } from "./tree/tree-handlers.ts";

export const handlers: Handlers<AllCalls> = {
  session: async (_, { caller, ensemble }) => ({ ...caller, ensemble: ensemble.options.name }),
  ...overviewHandlers,
  ...treeHandlers,
  ...clientHandlers,
  ...diagnosisHandlers,
  ...backupHandlers,
  ...settingHandlers,
  ...recipeHandlers,
};
