/** What a real API server and its etcd refuse to store, for the fake one. */
import { safeParse } from "valibot";
import { KINDS } from "../../../../src/operator/api/kinds.ts";
import { STATUS_SCHEMA } from "../../../../src/operator/api/status-schema.ts";
import type { FakeApiServer, Json, SeenRequest } from "../../../kube/support/fake-api-server.ts";

export const KIB = 1024;
export const OBJECT_BYTES_MAX = 1536 * KIB;

/** Go's JSON escapes the characters of HTML. */
export function storedBytes(value: unknown): number {
  const text = JSON.stringify(value);
  return Buffer.byteLength(text) + 5 * (text.length - text.replaceAll(/[<>&]/gu, "").length);
}

/**
 * Makes the server enforce the limits. Returns the list of refusals that the operator must never
 * cause: those of a lease, a status or a Secret's data. Other children may be refused.
 */
export function enforceLimits(server: FakeApiServer): string[] {
  const violations: string[] = [];
  server.refuses = (request) => {
    const message = findExcess(server, request);
    if (message === null) return null;
    if (/\/leases|\/status$/u.test(request.path) || message.startsWith("Secret"))
      violations.push(`${request.path}: ${message}`);
    return { code: 422, reason: "Invalid", message };
  };
  return violations;
}

function findExcess(server: FakeApiServer, { path, body }: SeenRequest): string | null {
  if (body["metadata"] === undefined) return null;
  const [, namespace, plural = "", name = ""] =
    /([^/]+)\/([^/]+)\/([^/]+)\/status$/u.exec(path) ?? [];
  const held = server.get(plural, name, namespace);
  if (held !== undefined) {
    const schema = KINDS.find((kind) => kind.plural === plural)?.status ?? STATUS_SCHEMA;
    const [issue] = safeParse(schema, body["status"]).issues ?? [];
    if (issue) return `${issue.path?.map(({ key }) => String(key)).join(".")}: ${issue.message}`;
  }
  const object = held === undefined ? body : { ...held, status: body["status"] };
  if (storedBytes(object) > OBJECT_BYTES_MAX) return "etcdserver: request is too large";
  const annotations = Object.entries((body["metadata"] as Json)["annotations"] ?? {});
  if (Buffer.byteLength(annotations.flat().join("")) > 256 * KIB) return "annotations: Too long";
  const encoding = body["kind"] === "Secret" ? "base64" : "utf8";
  const sizes = Object.values((body["data"] ?? {}) as Record<string, string>).map((text) =>
    Buffer.byteLength(text, encoding),
  );
  const isTooLong = sizes.reduce((sum, size) => sum + size, 0) > 1024 * KIB;
  return isTooLong ? `${String(body["kind"])} data: Too long` : null;
}
