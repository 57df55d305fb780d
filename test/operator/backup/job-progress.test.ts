/** The progress of a Job whose pod is not in the cache yet. */
import { expect, test } from "vitest";
import { inspectJob } from "../../../src/operator/backup/job-progress.ts";

test("a failed Job reports its pod's error, even if the watch of pods lags", async () => {
  const conditions = [{ type: "Failed", status: "True", message: "Backoff limit reached" }];
  const job = { metadata: { name: "list", uid: "job" }, status: { conditions } };
  const state = { terminated: { exitCode: 1, message: "ensemble: Access denied" } };
  const pod = {
    metadata: { name: "list-abcde", ownerReferences: [{ uid: "job", controller: true }] },
    status: { containerStatuses: [{ name: "backup", state }] },
  };
  const client = { list: () => Promise.resolve({ objects: [pod] }) };
  const progress = await inspectJob({ client } as never, job as never, undefined);
  expect(progress).toMatchObject({ hasFailed: true, problem: "Access denied" });
});
