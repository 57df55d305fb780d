/** Each way in which the `podTemplate` of an Ensemble or a store can use an object `source`. */
const source = { name: "source" };
const variable = (kind: string) => ({
  env: [{ name: "A", valueFrom: { [kind]: { ...source, key: "entry" } } }],
});
const mounted = (volume: object, mount = {}) => ({
  volumes: [{ name: "more", ...volume }],
  volumeMounts: [{ name: "more", mountPath: "/more", ...mount }],
});

const ROWS = [
  ["env.secretKeyRef", "secrets", variable("secretKeyRef"), true],
  ["env.configMapKeyRef", "configmaps", variable("configMapKeyRef"), true],
  ["secrets", "secrets", { secrets: [source] }, false],
  ["volumes.secret", "secrets", mounted({ secret: { secretName: "source" } }), false],
  ["volumes.configMap", "configmaps", mounted({ configMap: source }), false],
  [
    "volumes.projected",
    "secrets",
    mounted({ projected: { sources: [{ secret: source }] } }),
    false,
  ],
  [
    "volumeMounts.subPath",
    "configmaps",
    mounted({ configMap: source }, { subPath: "entry" }),
    true,
  ],
] as const;

export const POD_REFERENCES = ROWS.map(([field, plural, podTemplate, restartsMembers]) => ({
  field,
  plural,
  podTemplate,
  restartsMembers,
}));
