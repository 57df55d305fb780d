/**
 * What the previous release offered, and this one does not. Each pattern matches lines of a failing
 * test of that offer, and has an upgrade step in the changelog. A release empties the table.
 */
export const WITHDRAWN: Readonly<Record<string, readonly RegExp[]>> = {
  monitor: [
    /^[^:]+: .*(?:\{|my app).* is gone/u,
    /^up, follower: synced_observers is gone/u,
    /^NullMetricsProvider, leader: quorum_size is gone/u,
  ],
  crds: [/\.restoreMemoryMiB is gone/u],
  "library-exports": [
    /^package export \.\/(?:dist\/(?:client|recipes|wire)\/|\* )/u,
    /^EnsembleClient\.connect is gone/u,
  ],
  "library-calls": [
    /^isExactlyOnce without the option was false, and is true/u,
    / without the right\.name was "ZkError", and is "MultiError"/u,
  ],
  "command-lines": [
    // The tree of these cases has a closed znode, and the caller no login.
    /^'(?:end-session|transfer-leader) .*': (?:exit code was \d, and is 6|output.* is gone)/u,
    /^'shell -s \$SERVER stat \/held': /u,
    // A counter rises before the leaves fill the quota.
    /^'import .* --dry-run --json': output\.[12]\.(?:change|path|count) /u,
    /backup prune \S+ --keep 60m/u,
    /^'export .*': output(?:\.0)?\.kinds was false, and is true/u,
  ],
};
