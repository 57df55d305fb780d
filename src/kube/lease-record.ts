/**
 * Reads and writes the `spec` of a `coordination.k8s.io/v1` Lease. Its fields are not trusted.
 * Times are written with exactly six fractional digits, because the API server rejects three.
 */

import type { KubeObject, ResourceType } from "./kube-object.ts";

/** The kind of object that elections use. */
export const LEASE: ResourceType = {
  group: "coordination.k8s.io",
  version: "v1",
  kind: "Lease",
  plural: "leases",
};

/** The fields that are used of a lease's `spec`. Missing or invalid ones read as empty or zero. */
export interface LeaseRecord {
  /** Empty when nobody holds it. */
  readonly holder: string;
  readonly durationMs: number;
  /** From the holder's clock: good for telling two records apart, not for measuring time. */
  readonly renewTime: string;
  readonly acquireTime: string;
  readonly transitions: number;
}

export function parseLease(lease: KubeObject): LeaseRecord {
  const spec = lease["spec"];
  const fields = (typeof spec === "object" && spec !== null ? spec : {}) as Record<string, unknown>;
  return {
    holder: text(fields["holderIdentity"]),
    durationMs: count(fields["leaseDurationSeconds"]) * 1000,
    renewTime: text(fields["renewTime"]),
    acquireTime: text(fields["acquireTime"]),
    transitions: count(fields["leaseTransitions"]),
  };
}

/** Returns the `spec` of a lease. */
export function formatLeaseSpec(record: LeaseRecord): Readonly<Record<string, unknown>> {
  return {
    holderIdentity: record.holder,
    leaseDurationSeconds: Math.round(record.durationMs / 1000),
    acquireTime: record.acquireTime,
    renewTime: record.renewTime,
    leaseTransitions: record.transitions,
  };
}

/** Formats a time with microseconds. The clock has none, so the last three digits are zeros. */
export function formatMicroTime(wallMs: number): string {
  return new Date(wallMs).toISOString().replace("Z", "000Z");
}

function text(value: unknown): string {
  return typeof value === "string" ? value : "";
}

function count(value: unknown): number {
  return typeof value === "number" && Number.isInteger(value) && value > 0 ? value : 0;
}
