/** Which pods keep the superuser's previous password valid. */
import { expect, test } from "vitest";
import type { KubeClient, KubeObject } from "../../../src/kube/index.ts";
import { LOGIN_UID } from "../../../src/operator/desired/backup-children.ts";
import { findOutdatedPod } from "../../../src/operator/reconcile/superuser/password-users.ts";

const SECRET = { metadata: { name: "zk-admin", uid: "present" } } as KubeObject;
const PUBLISHED_MS = Date.parse("2027-01-01T12:00:00Z");

test.each([
  ["an earlier archiver does", "11:59", "former", "pod"],
  ["an earlier backup does", "11:59", undefined, "pod"],
  ["the archiver's replacement does not", "11:59", "present", undefined],
  ["a later backup does not", "12:01", undefined, undefined],
  ["a later archiver from a stale template does not", "12:01", "former", undefined],
])("%s", async (_, time, loginId, expected) => {
  const annotations = { [LOGIN_UID]: loginId };
  const pod = {
    metadata: { name: "pod", creationTimestamp: `2027-01-01T${time}:00Z`, annotations },
    spec: { containers: [{ env: [{ valueFrom: { secretKeyRef: { name: "zk-admin" } } }] }] },
  };
  const client = { list: () => Promise.resolve({ objects: [pod] }) } as unknown as KubeClient;
  expect(await findOutdatedPod(client, SECRET, PUBLISHED_MS)).toBe(expected);
});
