/** Public API of `server/reconfig/`: the members of the ensemble, through changes and restarts. */
export { ConfigFiles } from "./config-files.ts";
export { EnsembleView } from "./ensemble-view.ts";
export { Joiners } from "./joiners.ts";
export { bindEndpoint, listenHost } from "./own-endpoints.ts";
export { createReconfigGate } from "./reconfig-gate.ts";
export { chooseActive, findLastSeen, readState } from "./starting-configs.ts";
