/**
 * Examples for every rule of the custom resource definition: a spec that Kubernetes accepts, and
 * one that it refuses because of this rule alone. If the rule is about changes, the example also
 * has the spec before the change. Nothing here evaluates the rules, because that takes a real API
 * server.
 */

/** One rule's examples. */
export interface RuleExample {
  /** The spec before the change; absent when the object is new. */
  readonly before?: object;
  /** The status that the operator has written in the meantime. */
  readonly status?: object;
  readonly accepted: object;
  readonly refused: object;
  /** The name of the refused object, if the rule is about names. */
  readonly refusedName?: string;
}

const DIGEST = `sha256:${"0".repeat(64)}`;

/**
 * A key is the path of the field with the rule, and how the rule's message begins after "Expected".
 */
export const RULE_EXAMPLES: Readonly<Record<string, RuleExample>> = {
  "metadata.name to be": { accepted: {}, refused: {}, refusedName: "1-begins-with-a-digit" },
  "metadata.name not to end": { accepted: {}, refused: {}, refusedName: "demo-members" },
  "spec: version": {
    accepted: { version: "1.2.3", image: { digest: DIGEST } },
    refused: { image: { digest: DIGEST } },
  },
  "spec.storage.size to be": {
    before: { storage: { size: "100Gi" } },
    status: { volumeSizes: { data: "10Gi" } },
    accepted: { storage: { size: "10240Mi" } },
    refused: { storage: { size: "9Gi" } },
  },
  "spec.storage: size to be more": {
    accepted: { storage: { size: "1" } },
    refused: { storage: { size: "0Gi" } },
  },
  "spec.storage: logVolume": {
    before: { storage: {} },
    accepted: { storage: { size: "11Gi" } },
    refused: { storage: { logVolume: { size: "1Gi" } } },
  },
  "spec.storage.logVolume.size to be": {
    before: { storage: { logVolume: { size: "2Gi" } } },
    accepted: { storage: { logVolume: { size: "3Gi" } } },
    refused: { storage: { logVolume: { size: "1Gi" } } },
  },
  "spec.storage.logVolume: size to be more": {
    accepted: { storage: { logVolume: { size: "1Gi" } } },
    refused: { storage: { logVolume: { size: "0" } } },
  },
  "spec.podTemplate.labels: no key": {
    accepted: { podTemplate: { labels: { team: "a", "app.kubernetes.io/part-of": "shop" } } },
    refused: { podTemplate: { labels: { "app.kubernetes.io/name": "a" } } },
  },
  "spec.podTemplate.annotations: no key": {
    accepted: { podTemplate: { annotations: { team: "a" } } },
    refused: { podTemplate: { annotations: { "ensemble.dev/revision": "a" } } },
  },
  "spec.commonMetadata.labels: no key": {
    accepted: { commonMetadata: { labels: { "app.kubernetes.io/part-of": "shop" } } },
    refused: { commonMetadata: { labels: { "app.kubernetes.io/managed-by": "Helm" } } },
  },
  "spec.commonMetadata.annotations: no key": {
    accepted: { commonMetadata: { annotations: { team: "a" } } },
    refused: { commonMetadata: { annotations: { "ensemble.dev/move": "true" } } },
  },
  "spec.service.client: loadBalancerClass": {
    accepted: { service: { client: { type: "LoadBalancer", loadBalancerClass: "a" } } },
    refused: { service: { client: { loadBalancerClass: "a" } } },
  },
  "spec.service.client: loadBalancerSourceRanges": {
    accepted: {
      service: { client: { type: "LoadBalancer", loadBalancerSourceRanges: ["10.0.0.0/8"] } },
    },
    refused: { service: { client: { loadBalancerSourceRanges: ["10.0.0.0/8"] } } },
  },
  "spec.service.client: nodePort": {
    accepted: { service: { client: { type: "NodePort", nodePort: 30_181 } } },
    refused: { service: { client: { nodePort: 30_181 } } },
  },
  "spec.service.client: port": {
    accepted: { service: { client: { port: 2182 } } },
    refused: { service: { client: { port: 8080 } } },
  },
  "spec.service.external: loadBalancerClass": {
    accepted: { service: { external: { loadBalancerClass: "a" } } },
    refused: { service: { external: { type: "NodePort", loadBalancerClass: "a" } } },
  },
  "spec.service.external: loadBalancerSourceRanges": {
    accepted: { service: { external: { loadBalancerSourceRanges: ["::/0"] } } },
    refused: { service: { external: { type: "NodePort", loadBalancerSourceRanges: ["::/0"] } } },
  },
  "spec.clusterDomain: clusterDomain": {
    before: { clusterDomain: "a.example" },
    accepted: { clusterDomain: "a.example" },
    refused: {},
  },
  "spec.bootstrap: neither": {
    accepted: { bootstrap: { import: { servers: ["zk-0.example:2181"] } } },
    refused: { bootstrap: { empty: {}, import: { servers: ["zk-0.example:2181"] } } },
  },
  "spec.bootstrap.restore: either": {
    accepted: { bootstrap: { restore: { store: "offsite", time: "2026-12-18T14:00:00Z" } } },
    refused: { bootstrap: { restore: { backup: "monday", store: "offsite" } } },
  },
  "spec.bootstrap.restore: at most one": {
    accepted: { bootstrap: { restore: { store: "offsite", before: "0x100000005" } } },
    refused: { bootstrap: { restore: { store: "offsite", before: "0x5", zxid: "0x4" } } },
  },
  "spec.bootstrap.import not to be added, nor removed": {
    before: { bootstrap: { import: { servers: ["zk-0.example:2181"] } } },
    accepted: { bootstrap: { import: { servers: ["zk-0.example:2181"], takeOver: false } } },
    refused: { bootstrap: { restore: { backup: "tuesday" } } },
  },
};
