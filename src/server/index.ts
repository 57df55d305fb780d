/** Public API of `server/`: one server process. */
export { checkSafety } from "./safety/index.ts";
export { checkSurroundings } from "./check-surroundings.ts";
export { startServer } from "./start-server.ts";
export { Credentials, dialTls } from "./tls/index.ts";
export { TreeServer } from "./tree-server.ts";
