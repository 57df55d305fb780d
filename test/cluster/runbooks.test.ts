/** The runbooks' steps, on an ensemble with the production checklist applied. */
import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { issueLeaf, issueRoot } from "../../src/operator/certificates/issue.ts";
import { tlsOptionsOf } from "../../src/operator/certificates/stores.ts";
import { findFailingSteps, runbookScripts } from "../support/runbook-steps.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import {
  EnsembleOnCluster,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { eventually } from "./support/eventually.ts";
import { apply, kubectl, run } from "./support/kubectl.ts";
import { ONE_IN_EACH_ZONE } from "./support/nodes.ts";

const namespace = "runbooks";
const ensemble = new EnsembleOnCluster(namespace, "three");
const backups = new BackupObjects(namespace);

const request = { nowMs: Date.now(), days: 400 };
const company = issueRoot({ ...request, commonName: "Company" });
const issue = (commonName: string, hosts = [commonName]) =>
  tlsOptionsOf({
    ...issueLeaf({ ...request, commonName }, hosts, company),
    trusted: company.chain,
  });

async function isDenied(object: string): Promise<boolean> {
  const { stderr } = await run("kubectl", ["delete", object, "-n", namespace, "--dry-run=server"]);
  return stderr.includes("Deletion protection is on");
}

beforeAll(async () => {
  await installOperator();
  const { key, cert, ca } = issue("three", [`three.${namespace}.svc.cluster.local`]);
  const stringData = { "tls.key": key, "tls.crt": cert, "ca.crt": ca };
  await apply(
    { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
    { apiVersion: "v1", kind: "Secret", metadata: { name: "three-tls", namespace }, stringData },
  );
  await backups.storeOnVolume("offsite");
  await ensemble.want({
    deletionProtection: true,
    tls: { client: { secretName: "three-tls" } },
    storage: { size: "100Mi" },
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
    podTemplate: { ...ONE_IN_EACH_ZONE, terminationGracePeriodSeconds: 10 },
  });
  await ensemble.whenReady();
});

afterAll(async () => {
  const patch = '{"spec":{"deletionProtection":false}}';
  await run("kubectl", ["patch", "ensemble/three", "-n", namespace, "--type=merge", "-p", patch]);
  await eventually("protection is off", async () => !(await isDenied(`namespace/${namespace}`)));
  await kubectl(`delete namespace ${namespace} --ignore-not-found --timeout=110s`);
  await removeOperator();
});

test("the steps work with mutual TLS, ACLs and deletion protection", async () => {
  const folder = temporaryFolder();
  for (const name of ["admin", "guest"]) {
    const { key, cert } = issue(name);
    writeFileSync(`${folder}/${name}.pem`, [key, cert].join(""), { mode: 0o600 });
  }
  const failing = (scripts: readonly string[], user = "admin") =>
    findFailingSteps(scripts, { NS: namespace, ACCESS: `--tls-cert ${user}.pem` }, async (text) => {
      const { code, stdout, stderr } = await run("sh", ["-ec", `cd ${folder}\n${text}`]);
      return { code, text: stdout + stderr };
    });
  const inPod = "kubectl exec -n $NS $POD --";
  const setUp = [
    ...["create /app", "create /queue", "setquota -N 9999 /app"]
      .concat(["/app", "/queue", "/"].map((path) => `setAcl ${path} x509:CN=admin:cdrwa`))
      .map((line) => `kubectl ensemble shell -n $NS $ACCESS -- ${line}`),
    `${inPod} mkdir /var/lib/ensemble/data/version-2/quarantine-1`,
    `${inPod} ensemble reload /var/lib/ensemble/data/zoo.cfg`,
  ];
  expect(await failing(setUp)).toEqual([]);
  await backups.apply("EnsembleBackupSchedule", "three", { ensemble: "three", store: "offsite" });
  await backups.whenPhase("ensemblebackupschedule three", "Archiving");

  // Other tests move members and resize volumes. Nothing has crashed or failed here.
  const scripts = runbookScripts("kubernetes")
    .filter((one) => !/ensemble move|Work failed|logs .*=ensemble-operator/u.test(one))
    .map((one) => one.replace(" --previous", ""))
    .map((one) =>
      one.replaceAll(/^kubectl (?:patch(?!.*Protection)|delete).*/gmu, "$& --dry-run=server"),
    );
  const denied = await failing(
    scripts.filter((one) => one.includes("ls /queue")),
    "guest",
  );
  expect(denied).toEqual([expect.stringContaining("permission denied")]);
  await expect.poll(() => isDenied("pvc/data-three-0")).toBe(true);
  const repeated = scripts.map((one) => one.replace(/^kubectl delete.*/mu, "$& || $&"));
  expect(await failing(repeated)).toEqual([]);
  await expect.poll(() => isDenied("pvc/data-three-0")).toBe(true);
});
