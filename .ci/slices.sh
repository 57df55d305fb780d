# shellcheck shell=bash disable=SC2046
# All tests that are not in the gate, .ci/run. A row is: GROUP NAME [VARIABLE=VALUE...] COMMAND...
#   release   must pass on the commit that is released: fixed seeds, and no assertions on durations
#   extended  is of the same kind, but needs only one pass per release
#   search    has fresh seeds, a soak test, a mutation run or an audit
#   measure   is a benchmark or asserts durations, and needs an idle machine
# A slice fails after 25 minutes, so split one that takes more than 20 on two slow cores.
#   SEED      stands for a fresh seed
#   SCRATCH   stands for a temporary folder
#   REBUILDS  names a folder of the checkout that the command may change
#   RELEASE   marks a slice that tests the built release; a run builds it once
#   ALONE     marks a slice that runs after both lanes
# The cluster with nodes is built before a slice whose name begins with "pods-".
# test/ci/prepare.ts lists the other downloads and builds of each slice.
# test/ci/slices.test.ts checks that no test file is left out.

shopt -s extglob
vitest=(npx vitest run --project '*')

# The project
release site npm run docs:build -- --outDir SCRATCH
release workflows .ci/workflows
search dependencies npx run-s sbom audit
release package "${vitest[@]}" test/integration/{ci-scripts,dependency-audit,package,release,single-file,standalone,testing}.test.ts
extended node-22 .ci/on-node 22.19.0 node_modules/vitest/vitest.mjs run --project smoke --project promises
extended node-26 .ci/on-node 26.15.1 node_modules/vitest/vitest.mjs run --project smoke --project promises

# Real servers and commands
release servers-quorum "${vitest[@]}" test/integration/{bootstrap,branches,catch-up,data-centres,hand-over,ip-families}.test.ts \
  test/integration/{empty-disks,missing-data,short-log}.test.ts \
  test/integration/{lagging-follower,members,observer-masters,ordering,read-only-mode,reconfig}.test.ts \
  test/integration/{disk-*,known-vulnerabilities,lost-log,digest-mismatch,graceful-shutdown,recover,slow-learner,write-history}.test.ts
release servers-clients "${vitest[@]}" test/integration/{clickhouse,client-*,local-sessions,multi-create2}.test.ts \
  test/integration/external-port.test.ts \
  test/integration/{*limits,memory-guard,node-reaper,recipes/!(lock),bursts-and-restarts,session-keys,sessions,throttles,watches}.test.ts
release servers-features "${vitest[@]}" test/integration/{changes*,exactly-once*,inherited-acls,linearizable-reads}.test.ts
release servers-security "${vitest[@]}" test/integration/{accounts,audit,command-access,endpoint-authentication}.test.ts \
  test/integration/{encryption,fuzz-handshakes,hostile,https,*-identities,member-ids,quorum-tls,safety}.test.ts \
  test/integration/{attack-surface/*,secrets-in-logs,secured-tools,tenants*,tls}.test.ts
release servers-backups "${vitest[@]}" test/integration/{archive*,backup-*,blame,mirror*,restore-*,subtree*}.test.ts
release servers-tools "${vitest[@]}" test/integration/{admin*,completion,discovery,doctor,four-letter-words,health}.test.ts \
  test/integration/{image,last-lines,machines,metrics,pipes,reload,scripts,server-settings,shared-pipes,shell,signals}.test.ts \
  test/integration/{rebalance,runbook-retries,start-up,status,taken-ports,tutorial,unexpected-exits}.test.ts
release servers-operator "${vitest[@]}" \
  test/integration/{fence-command,local-ensemble,member,member-restore,operator*,up-*}.test.ts
extended on-call ALONE "${vitest[@]}" test/integration/on-call/*.test.ts
extended machine-procedures "${vitest[@]}" test/integration/procedures/*.test.ts
extended unmerged-week "${vitest[@]}" test/integration/unmerged-week.test.ts
extended console "${vitest[@]}" test/integration/console/*.test.ts
release slow-long ENSEMBLE_SCALE_PERCENT=20 .ci/slow-tests --long
release operator-states "${vitest[@]}" test/operator/reconcile/states.test.ts
release option-pairs "${vitest[@]}" test/sim/pairs/sweep.test.ts test/integration/option-pairs.test.ts

# Apache ZooKeeper and other programs
# ZooKeeper's tests restart a server within a 6 s session. Beside the cluster, a start can take longer.
release zookeeper ALONE "${vitest[@]}" test/compat/zookeeper-tests.test.ts
release compat-quorum "${vitest[@]}" test/compat/{hand-over,mixed-!(quorum),observer-master,reconfig}.test.ts \
  test/compat/{branches,leader-latch,range-ends,zookeeper-3-10}.test.ts
extended compat-procedures "${vitest[@]}" test/compat/procedures.test.ts
release compat-migration "${vitest[@]}" test/compat/{config,disk,image-swap,import*,migration*,old-*}.test.ts \
  test/compat/{tenants-*,upgrade-with-stop,zk-server}.test.ts
release compat-launchers "${vitest[@]}" test/compat/launchers-*.test.ts
release compat-clients "${vitest[@]}" test/compat/{apache-zookeeper,clickhouse*,client,comparison}.test.ts \
  test/compat/{default-codes,differential,exactly-once,kazoo,other-clients,quotas}.test.ts \
  test/compat/{outside-curator,queue-backlog,session-keys,shared-recipes,support}.test.ts
extended compat-security "${vitest[@]}" \
  test/compat/{audit,decrypt,*kerberos,operator-certificates,*sasl,stores,*tls,tokens}.test.ts
extended compat-backups "${vitest[@]}" test/compat/{backup*,mirror,past-server,restore*,subtree}.test.ts
extended cloud-stores "${vitest[@]}" test/compat/cloud-*.test.ts
extended compat-tools "${vitest[@]}" test/compat/{admin-server,console-*,doctor,metric-values,four-letter-words}.test.ts \
  test/compat/{inspect,java-cli,rebalance,shell,status,telegraf}.test.ts
for system in clickhouse dubbo flink hadoop kafka pulsar spark tenants; do
  extended "systems-$system" "${vitest[@]}" "test/compat/systems/$system.test.ts"
done
extended systems "${vitest[@]}" test/compat/systems/{bookkeeper,hbase,patroni,solr}.test.ts
release compose RELEASE "${vitest[@]}" test/compat/containers/compose.test.ts
extended arm64 RELEASE "${vitest[@]}" test/compat/containers/arm64.test.ts
release gitops "${vitest[@]}" test/compat/gitops.test.ts
extended alerts "${vitest[@]}" test/compat/alerts/*.test.ts
extended zookeeper-security ALONE "${vitest[@]}" test/compat/security/*.test.ts

# Scripted simulations, and planted defects
release full-size "${vitest[@]}" \
  $(grep -rlE '(scaled|sampled|STRIDE|IS_FULL_SCALE).*/scale\.ts"' --include='*.test.ts' test)
search sim-other-defects "${vitest[@]}" test/sim/{,archives/,operator/}mutations.test.ts
search sim-mistakes-defects "${vitest[@]}" test/sim/mistakes/mutations.test.ts
search sim-tenants-defects "${vitest[@]}" test/sim/tenants/mutations.test.ts
extended sim-rare-faults "${vitest[@]}" test/sim/servers/rare-faults.test.ts test/sim/servers/incidents.test.ts
extended sim-matrix npm run --silent sim:matrix
extended sim-static-faults npm run --silent sim:static-faults
extended sim-starts "${vitest[@]}" test/sim/starts/sweep.test.ts
extended sim-interruptions "${vitest[@]}" test/sim/interruptions/sweep.test.ts
extended sim-joins "${vitest[@]}" test/sim/interruptions/joins.test.ts
search sim-defects "${vitest[@]}" test/sim/servers/mutations.test.ts
for part in 1 2 3; do
  search "guards-access-$part" npx node test/guards/main.ts --shard "$part/3" access
done
search guards-others npx node test/guards/main.ts checksums fsync preconditions safety
release power-cuts "${vitest[@]}" test/sim/power-cuts/*.test.ts
extended faults "${vitest[@]}" test/integration/{faults,buffer-cgroups,memory-cgroups}.test.ts
extended life-cycle ALONE "${vitest[@]}" test/integration/life-cycle.test.ts
search year-leak "${vitest[@]}" test/integration/year.test.ts

# Fresh seeds
search year npm run year -- --seed SEED --scale 0.5
search fresh-sims .ci/seeds SEED 500
search fresh-power-cuts npm run power-cuts -- --cuts 5000 --seed SEED
search fresh-properties ENSEMBLE_PROPERTY_SEED=SEED ENSEMBLE_FUZZ_SEED=SEED ENSEMBLE_TREE_STEPS=6000 \
  "${vitest[@]}" test/tree/differential.test.ts \
  $(grep -rlE '/(seeded-fast-check|fuzz)\.ts"' --include='*.test.ts' test)
search fresh-faults-3 npm run faults -- --minutes 8 --seed SEED --servers 3
search fresh-faults-5 npm run faults -- --minutes 4 --seed SEED --servers 5
search fresh-contention ENSEMBLE_SEED=SEED "${vitest[@]}" test/compat/contention.test.ts

# Kubernetes
extended kubernetes-api ENSEMBLE_CLUSTER=api CLUSTER_HOME="$ENSEMBLE_CACHE/cluster-api" \
  "${vitest[@]}" test/cluster/{charts*,children,crd,kept-volumes,operator-api}.test.ts
for minor in 1.30 1.37; do
  extended "kubernetes-$minor" CLUSTER_KUBERNETES=$minor CLUSTER_HOME="$ENSEMBLE_CACHE/cluster-$minor" \
    ENSEMBLE_CLUSTER=api "${vitest[@]}" test/cluster/{charts*,crd,operator-api}.test.ts
done
release pods-install "${vitest[@]}" test/cluster/{helm,upgrade,upgrade-with-stop}.test.ts
extended pods-fleet "${vitest[@]}" test/cluster/fleet.test.ts
extended pods-tools "${vitest[@]}" test/cluster/{console,plugin,tutorial}.test.ts
extended pods-runbooks "${vitest[@]}" test/cluster/runbooks.test.ts
extended pods-members "${vitest[@]}" test/cluster/{memory,volumes}.test.ts
extended pods-lost-nodes "${vitest[@]}" test/cluster/lost-nodes.test.ts
release pods-healing "${vitest[@]}" test/cluster/{healing,moving-volumes}.test.ts
extended pods-clients "${vitest[@]}" test/cluster/connect-string.test.ts
extended pods-outside "${vitest[@]}" test/cluster/outside.test.ts
extended pods-failed-move "${vitest[@]}" test/cluster/failed-move.test.ts
extended pods-webhook "${vitest[@]}" test/cluster/webhook.test.ts
extended pods-sidecars "${vitest[@]}" test/cluster/sidecars.test.ts
extended pods-rejected-specs "${vitest[@]}" test/cluster/rejected-specs.test.ts
extended pods-platform "${vitest[@]}" test/cluster/{many,policies}.test.ts
extended pods-ipv6 CLUSTER_IPV6=yes CLUSTER_DOMAIN=corp.example "${vitest[@]}" test/cluster/other-network.test.ts
release pods-restores "${vitest[@]}" test/cluster/{restores,stores}.test.ts
release pods-team-restore "${vitest[@]}" test/cluster/team-restore.test.ts
release pods-disasters "${vitest[@]}" test/cluster/disasters.test.ts
release pods-last-copy "${vitest[@]}" test/cluster/last-copy.test.ts
extended pods-standby "${vitest[@]}" test/cluster/standby.test.ts
extended pods-cloud-stores "${vitest[@]}" test/cluster/cloud-stores.test.ts
extended pods-copies "${vitest[@]}" test/cluster/copies.test.ts
release pods-security "${vitest[@]}" test/cluster/{secrets,session-keys,tls}.test.ts
extended pods-tenants "${vitest[@]}" test/cluster/tenants.test.ts
release pods-team-move "${vitest[@]}" test/cluster/team-move.test.ts
extended pods-cert-manager "${vitest[@]}" test/cluster/cert-manager.test.ts
extended pods-adopt "${vitest[@]}" test/cluster/adopt.test.ts
extended pods-migration "${vitest[@]}" test/cluster/{image-line,import}.test.ts
extended pods-public-charts "${vitest[@]}" test/cluster/public-charts.test.ts
release pods-release RELEASE "${vitest[@]}" test/cluster/release.test.ts
for part in 1 2; do
  search "pods-soak-$part" ENSEMBLE_SEED=SEED ENSEMBLE_SOAK_MINUTES=15 "${vitest[@]}" test/cluster/soak.test.ts
done

# Costs and durations
measure pods-pauses "${vitest[@]}" test/cluster/pauses.test.ts
measure costs "${vitest[@]}" test/{fuzz/slow-inputs,long-input,proportional-cost,bench/*}.test.ts
measure counts REBUILDS=dist npm run bench -- counts --check
measure bench REBUILDS=dist npm run bench -- --quick
measure pods-restore-outage ENSEMBLE_MEASURE=1 "${vitest[@]}" test/cluster/restores.test.ts
measure durations ENSEMBLE_MEASURE=1 "${vitest[@]}" test/integration/{disk-full,recipes/cache}.test.ts

# Usual durations: one run each on 2 cores, perhaps beside other slices. A slice without a row is
# not measured. `.ci/nightly --write-durations` rewrites these rows.
usual site 0m43s
usual workflows 0m01s
usual dependencies not measured
usual package 3m45s
usual node-22 2m00s
usual node-26 1m55s
usual servers-quorum 9m34s
usual servers-clients 5m02s
usual servers-features 1m59s
usual servers-security 2m37s
usual servers-backups 3m00s
usual servers-tools 5m21s
usual servers-operator 3m44s
usual on-call 7m20s
usual machine-procedures not measured
usual unmerged-week 5m48s
usual console 3m31s
usual operator-states not measured
usual option-pairs 2m42s
usual zookeeper 18m36s
usual compat-quorum 6m07s
usual compat-procedures 2m46s
usual compat-migration 9m35s
usual compat-launchers 1m00s
usual compat-clients 3m57s
usual compat-security 4m45s
usual compat-backups 3m41s
usual cloud-stores 4m00s
usual compat-tools 2m36s
usual systems-clickhouse not measured
usual systems-dubbo 1m14s
usual systems-flink 2m13s
usual systems-hadoop 1m59s
usual systems-kafka 1m52s
usual systems-pulsar 2m16s
usual systems-spark 2m42s
usual systems-tenants 1m36s
usual systems 1m58s
usual compose 11m17s
usual arm64 2m26s
usual gitops 0m23s
usual alerts 1m05s
usual zookeeper-security 7m56s
usual full-size not measured
usual sim-other-defects 3m23s
usual sim-mistakes-defects 4m43s
usual sim-rare-faults 5m04s
usual sim-matrix 8m29s
usual sim-static-faults 0m55s
usual sim-starts not measured
usual sim-interruptions 8m19s
usual sim-joins 12m56s
usual sim-defects 5m37s
usual guards-access-1 not measured
usual guards-access-2 not measured
usual guards-access-3 not measured
usual guards-others 10m31s
usual power-cuts 6m24s
usual faults 3m32s
usual life-cycle 1m34s
usual year-leak 3m48s
usual year 23m37s
usual fresh-sims 3m54s
usual fresh-power-cuts 0m23s
usual fresh-properties 0m36s
usual fresh-faults-3 8m14s
usual fresh-faults-5 4m19s
usual fresh-contention 8m20s
usual kubernetes-api 4m05s
usual kubernetes-1.30 2m29s
usual kubernetes-1.37 2m25s
usual pods-install 15m46s
usual pods-fleet not measured
usual pods-tools 7m21s
usual pods-runbooks 3m31s
usual pods-members 4m57s
usual pods-lost-nodes 10m09s
usual pods-healing 8m18s
usual pods-clients 4m12s
usual pods-outside not measured
usual pods-failed-move 5m07s
usual pods-webhook 3m28s
usual pods-sidecars 5m30s
usual pods-rejected-specs 3m36s
usual pods-platform 18m51s
usual pods-ipv6 3m27s
usual pods-restores 7m17s
usual pods-team-restore not measured
usual pods-disasters 5m29s
usual pods-last-copy not measured
usual pods-standby 3m39s
usual pods-cloud-stores 6m25s
usual pods-copies 7m35s
usual pods-security 15m23s
usual pods-tenants 4m49s
usual pods-cert-manager 5m13s
usual pods-adopt 16m51s
usual pods-migration 11m26s
usual pods-public-charts not measured
usual pods-release 4m16s
usual pods-soak-1 16m47s
usual pods-soak-2 18m34s
usual pods-pauses not measured
usual costs not measured
usual counts not measured
usual bench not measured
usual pods-restore-outage not measured
usual durations not measured
