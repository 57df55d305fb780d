/** The thread of `runApart()`: executes one job, and posts the outcome. */
import { parentPort, workerData } from "node:worker_threads";
import { carryOut, type Job, type JobName } from "./archive-jobs.ts";

parentPort?.postMessage(await carryOut(workerData as Job<JobName>));
