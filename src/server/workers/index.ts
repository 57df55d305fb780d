/** Public API of `server/workers/`: threads that own clients' sockets and their TLS. */
export { checkWorkers } from "./check-workers.ts";
export { WorkerPool } from "./worker-pool.ts";
