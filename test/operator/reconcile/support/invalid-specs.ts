/** Specs that the CRD accepts but that cannot work, and the API server's answers to their objects. */
import type { Refusal, SeenRequest } from "../../../kube/support/fake-api-server.ts";

/** `reason` is that of Progressing, and `quote` a part of its message. */
export const INVALID_SPECS = [
  { reason: "SpecRefused", quote: "maxClientCnxn", spec: { config: { maxClientCnxn: 200 } } },
  {
    reason: "SpecRefused",
    quote: "requests.cpu",
    spec: { resources: { requests: { cpu: "500m" }, limits: { cpu: "0.2" } } },
  },
  {
    reason: "ObjectRefused",
    quote: "podAntiAfinity",
    spec: { podTemplate: { affinity: { podAntiAfinity: {} } } },
  },
  {
    reason: "ObjectRefused",
    quote: "bad key",
    spec: { podTemplate: { nodeSelector: { "bad key": "a" } } },
  },
  { reason: "Waiting", quote: "absent", spec: { podTemplate: { secrets: [{ name: "absent" }] } } },
  {
    reason: "SpecRefused",
    quote: "autopurge",
    spec: { config: { autopurge: { purgeInterval: 1 } } },
  },
  {
    reason: "ObjectRefused",
    quote: "status.podIp",
    spec: {
      podTemplate: {
        env: [{ name: "IP", valueFrom: { fieldRef: { fieldPath: "status.podIp" } } }],
      },
    },
  },
] as const;

export function unknownField(field: string): Refusal {
  const message = `failed to create typed patch object: .${field}: field not declared in schema`;
  return { code: 500, reason: "", message };
}

export function rejectInvalid({ path, body }: SeenRequest): Refusal | null {
  const has = (kind: string, text: string) =>
    path.includes(kind) && JSON.stringify(body).includes(text);
  if (has("/statefulsets/", "podAntiAfinity")) return unknownField("podAntiAfinity");
  const value = ["bad key", "status.podIp"].find((text) => has("/jobs", text));
  if (value === undefined) return null;
  const details = { causes: [{ field: "spec.template.spec" }] };
  return { code: 422, reason: "Invalid", message: `Invalid value: "${value}"`, details };
}
