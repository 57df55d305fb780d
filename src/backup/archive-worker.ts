/** The thread of `runApart()`: carries out one job, and posts the outcome. */
import { parentPort, workerData } from "node:worker_threads";
import { carryOut } from "./archive-jobs.ts";
import type { Job, JobName } from "./archive-jobs.ts";

parentPort?.postMessage(await carryOut(workerData as Job<JobName>));
