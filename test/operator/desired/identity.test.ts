import { describe, expect, test } from "vitest";
import { buildAdminSecret, buildServiceAccount } from "../../../src/operator/index.ts";
import { ownerWith } from "./support/owner.ts";

describe("buildAdminSecret()", () => {
  test("holds the operator's name and password", () => {
    const { data, ...secret } = buildAdminSecret(ownerWith(), "pässword");
    expect(secret).toMatchObject({ kind: "Secret", metadata: { name: "demo-admin" } });
    expect(secret).toMatchObject({ type: "kubernetes.io/basic-auth" });
    expect(secret).not.toHaveProperty("immutable");
    const texts = Object.entries(data).map(([key, value]) => [key, atob(value)]);
    expect(Object.fromEntries(texts)).toMatchObject({ username: "operator" });
    expect(Buffer.from(data["password"]!, "base64").toString("utf8")).toBe("pässword");
  });
});

describe("buildServiceAccount()", () => {
  test("builds an account whose token is not mounted into pods", () => {
    expect(buildServiceAccount(ownerWith())).toMatchObject({
      kind: "ServiceAccount",
      metadata: { name: "demo" },
      automountServiceAccountToken: false,
    });
  });

  test("returns null if the spec names another account", () => {
    const owner = ownerWith({ podTemplate: { serviceAccountName: "theirs" } });
    expect(buildServiceAccount(owner)).toBeNull();
  });
});
