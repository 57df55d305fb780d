/** Evaluates how evenly clients are spread over the servers that take clients. */

interface Loaded {
  readonly clients: number;
}

/** A server may differ from the mean by this many clients, or by this share of it. */
const SLACK_CLIENTS = 2;
const SLACK_SHARE = 0.1;
/** With fewer clients in all, a server may have none by chance. */
const BUSY_CLIENTS_MIN = 10;

export function totalClients(servers: readonly Loaded[]): number {
  return servers.reduce((sum, { clients }) => sum + clients, 0);
}

/** Returns who must shed which share of its clients, the busiest first; none if they are even. */
export function planShedding<Server extends Loaded>(servers: readonly Server[]) {
  const mean = totalClients(servers) / servers.length;
  const slack = Math.max(SLACK_CLIENTS, mean * SLACK_SHARE);
  if (servers.every(({ clients }) => Math.abs(clients - mean) <= slack)) return [];
  return servers
    .filter(({ clients }) => clients > mean)
    .sort((left, right) => right.clients - left.clients)
    .map((server) => {
      const surplus = Math.ceil(server.clients - mean);
      return { server, percentage: Math.ceil((100 * surplus) / server.clients) };
    });
}

/** Returns the servers that have next to no clients beside busy ones. */
export function findIdle<Server extends Loaded>(servers: readonly Server[]): Server[] {
  const total = totalClients(servers);
  if (total < BUSY_CLIENTS_MIN || planShedding(servers).length === 0) return [];
  return servers.filter(({ clients }) => clients <= total / servers.length / 5);
}
