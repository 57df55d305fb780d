/** The thread of `runInWorker()`: runs one job, posts null for progress, then the outcome. */
import { parentPort, workerData } from "node:worker_threads";
import { runJob, type Job, type JobName } from "./archive-jobs.ts";

const onProgress = (): void => parentPort?.postMessage(null);
parentPort?.postMessage(await runJob(workerData as Job<JobName>, onProgress));
