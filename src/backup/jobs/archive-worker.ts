/** The thread of `runInWorker()`: executes one job, and posts the outcome. */
import { parentPort, workerData } from "node:worker_threads";
import { runJob, type Job, type JobName } from "./archive-jobs.ts";

parentPort?.postMessage(await runJob(workerData as Job<JobName>));
