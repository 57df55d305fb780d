/** The custom resource definitions of the kinds for backups. */
import { BACKUP_KINDS, type BackupKind } from "../../../src/operator/api/backup-schemas.ts";
import { toJsonSchema } from "./json-schema.ts";
import { toStructuralSchema } from "./structural-schema.ts";

/** Builds the definitions as plain objects, ready to be written as YAML. */
export function buildBackupCrds(): Record<string, unknown>[] {
  return BACKUP_KINDS.map(buildCrd);
}

function buildCrd(backupKind: BackupKind): Record<string, unknown> {
  const { kind, plural, shortName, columns } = backupKind;
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.ensemble.dev` },
    spec: {
      group: "ensemble.dev",
      scope: "Namespaced",
      names: {
        kind,
        listKind: `${kind}List`,
        plural,
        singular: kind.toLowerCase(),
        shortNames: [shortName],
      },
      versions: [
        {
          name: "v1",
          served: true,
          storage: true,
          subresources: { status: {} },
          additionalPrinterColumns: [
            ...columns.map(([name, type, jsonPath]) => ({ name, type, jsonPath })),
            { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" },
            MESSAGE,
          ],
          schema: { openAPIV3Schema: buildSchema(backupKind) },
        },
      ],
    },
  };
}

const MESSAGE = {
  name: "Message",
  type: "string",
  priority: 1,
  jsonPath: ".status.conditions[0].message",
};

/** Objects and labels of pods have this name with an ending. */
const NAME_RULE = {
  rule: "size(self.metadata.name) <= 50",
  message: "Expected metadata.name to have at most 50 characters",
};

function buildSchema({ description, spec, status }: BackupKind): Record<string, unknown> {
  return {
    type: "object",
    description,
    required: ["spec"],
    properties: {
      apiVersion: { type: "string", description: "Group and version of this object's schema." },
      kind: { type: "string", description: "The kind of this object." },
      metadata: { type: "object" },
      spec: toStructuralSchema(toJsonSchema(spec)),
      // Without a generation, Flux takes a new object for ready.
      status: { ...toStructuralSchema(toJsonSchema(status)), default: { observedGeneration: -1 } },
    },
    "x-kubernetes-validations": [NAME_RULE],
  };
}
