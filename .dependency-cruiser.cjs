// The arrows between folders: which part of src/ may import which, as data, and the rules made of it.
// `npm run check:arrows` holds the code to it. Type-only imports count as well.

const LAST = ["container", "testing", "cli", "main"];

/** Each folder of src/, and the folders that it may import besides itself. */
const LAYERS = {
  base: [],
  wire: ["base"],
  tree: ["base", "wire"],
  zab: ["base", "wire"],
  health: ["base"],
  monitoring: ["wire", "health"],
  system: ["base"],
  auth: ["base", "system"],
  config: ["base", "wire", "system"],
  storage: ["base", "wire", "system"],
  client: ["base", "wire", "system", "auth"],
  recipes: ["base", "wire", "system", "client"],
  admin: ["base", "wire", "system", "client", "health"],
  server: ["base", "wire", "tree", "zab", "system", "auth", "config", "storage", "admin", "health"],
  subtree: ["base", "wire", "tree", "system", "client", "recipes", "admin"],
  backup: ["base", "wire", "tree", "system", "storage", "client", "subtree", "health"],
  kube: ["base", "system"],
  diagnose: [
    "base",
    "wire",
    "tree",
    "system",
    "config",
    "storage",
    "client",
    "admin",
    "server",
    "health",
  ],
  operator: { allBut: ["zab", "auth", "recipes", "server", "subtree", "console", ...LAST] },
  console: { allBut: ["tree", "zab", "monitoring", "auth", "storage", "server", ...LAST] },
  container: ["base", "wire", "tree", "system", "config", "storage", "client", "admin"],
  testing: ["base", "system", "config", "client", "admin"],
  // The command line and the entry points put everything together; nothing imports main.
  cli: { allBut: ["testing", "main"] },
  main: { allBut: [] },
};

/** The folders of src/backup/. Each may import only those before it, so they form no circle. */
const BACKUP =
  "names stores archive point-in-time search restore tenant archiver maintenance jobs".split(" ");

/** Parts of a folder that load alone, because its index would load packages that they do not need. */
const OWN_ENTRIES = [
  "admin/actions/index",
  "auth/kerberos/index",
  "cli/(exit-code|program)",
  "client/walk-subtree",
  "config/keys/index",
  "console/(kubernetes/index|read-page)",
  "container/(image|image-variables)",
  "diagnose/doctor/(index|check-names)",
  "kube/user/index",
  "operator/(adopt|in-pod|inspect)/index",
  "operator/in-pod/(answer-probes|prepare-for-recovery)",
  "server/tls/store",
  "subtree/mirror/index",
  "system/((cron|files|http|ports|process|watchdog)/index|files/(user-files|explain-denial)|installation|node-floor|process/(collections|last-words|read-variable|release-streams|share-pipes|tune-engine|winston-logger)|server-commands)",
  "testing/supervisor/index",
];

/** Files that are synchronous functions of their input: no Node modules, no packages. */
const PURE =
  "^src/((base|wire|tree|zab|health|monitoring|config/keys)/|client/session/session[.]ts|storage/.*-format[.]ts|operator/(desired|plan)/)";

/** Files that may touch sockets, files and processes. */
const SHELL = [
  "^src/(system|config|storage|admin|server|backup|kube|diagnose|console|container|testing|cli|main)/",
  "^src/client/transport/transport",
  "^src/auth/kerberos/(find-kdcs|kdc-network|krb5-conf)",
  "^src/operator/(certificates|in-pod|local|members)/",
];

/** The packages that the product may import. The build bundles them, so users install none. */
const PRODUCT_PACKAGES = [
  "@aws-sdk/client-s3",
  "@aws-sdk/lib-storage",
  "@azure/identity",
  "@azure/storage-blob",
  "@kubernetes/client-node",
  "@smithy/core",
  "@smithy/node-http-handler",
  "commander",
  "croner",
  "express",
  "google-auth-library",
  "jks-js",
  "jose",
  "js-yaml",
  "node-forge",
  "prom-client",
  "snappyjs",
  "tar-stream",
  "valibot",
  "winston",
];

/** Node's modules that reach outside the process. */
const IO =
  "^(node:)?(child_process|cluster|dgram|dns|fs|http|http2|https|net|tls|worker_threads)(/|$)";

const names = Object.keys(LAYERS);

/** The folders that a folder must not import. */
function forbiddenTo(name) {
  const allowed = LAYERS[name];
  if (!Array.isArray(allowed)) return allowed.allBut;
  return names.filter((other) => other !== name && !allowed.includes(other));
}

const layerRules = names
  .filter((name) => forbiddenTo(name).length > 0)
  .map((name) => ({
    name: `layers-${name}`,
    comment: `${name} must not import: ${forbiddenTo(name).join(", ")}`,
    severity: "error",
    from: { path: `^src/${name}/` },
    to: { path: `^src/(${forbiddenTo(name).join("|")})/` },
  }));

const backupRules = BACKUP.map((name, index) => ({
  name: `backup-${name}`,
  comment: `A folder of backup/ imports only those before it: ${BACKUP.join(", ")}`,
  severity: "error",
  from: { path: `^src/backup/${name}/` },
  to: {
    path: "^src/backup/",
    pathNot: `^src/backup/((${BACKUP.slice(0, index + 1).join("|")})/|backup-error[.]ts$)`,
  },
}));

module.exports = {
  forbidden: [
    ...layerRules,
    ...backupRules,
    {
      name: "unknown-backup-folder",
      comment: "Add a new folder of backup/ to BACKUP. Outside them, only the index imports one",
      severity: "error",
      from: { path: "^src/backup/", pathNot: `^src/backup/((${BACKUP.join("|")})/|index[.]ts$)` },
      to: { path: "^src/backup/" },
    },
    {
      name: "separate-controllers",
      comment: "What the controllers share lies in operator/objects, which imports none of them",
      severity: "error",
      from: { path: "^src/operator/(backup|reconcile|tenants|objects)/" },
      to: { path: "^src/operator/(backup|reconcile|tenants)/", pathNot: "^src/operator/$1/" },
    },
    {
      name: "console-only-to-serve-it",
      comment: "What other commands share with the console lies in admin/actions",
      severity: "error",
      from: { path: "^src/cli/", pathNot: "^src/cli/(console/|kubectl/run-console[.]ts$)" },
      to: { path: "^src/console/" },
    },
    {
      name: "unknown-folder",
      comment: "Every file of src/ lies in a folder of the layer map: add a new folder there first",
      severity: "error",
      from: {},
      to: { path: "^src/", pathNot: [`^src/(${names.join("|")})/`, "^src/index[.]ts$"] },
    },
    {
      name: "through-the-index",
      comment: "Import another folder through its index.ts, or through one of OWN_ENTRIES",
      severity: "error",
      from: { path: "^src/([^/]+)/" },
      to: {
        path: "^src/[^/]+/",
        pathNot: ["^src/$1/", "^src/[^/]+/index[.]ts$", `^src/(${OWN_ENTRIES.join("|")})[.]ts$`],
      },
    },
    {
      name: "no-cycles",
      comment: "Two files that import each other are one file, or three",
      severity: "error",
      from: {},
      to: { circular: true },
    },
    {
      name: "src-stands-alone",
      comment: "The product never imports its tests, its bench or its tooling",
      severity: "error",
      from: { path: "^src/" },
      to: { path: "^(test|bench|scripts|[.]ci)/|[.]config[.]ts$" },
    },
    {
      name: "pure-ring",
      comment: "The pure ring imports neither Node's modules nor packages",
      severity: "error",
      from: { path: PURE },
      to: { dependencyTypes: ["core", "npm", "npm-dev", "npm-optional", "npm-peer", "npm-no-pkg"] },
    },
    {
      name: "io-in-the-shell",
      comment: "Only the shell touches sockets, files and processes",
      severity: "error",
      from: { path: "^src/", pathNot: SHELL },
      to: { path: IO },
    },
    {
      name: "processes-in-local",
      comment:
        "Only operator/local, the watchdog and one file each of the shell and of testing start processes",
      severity: "error",
      from: {
        path: "^src/",
        pathNot: [
          "^src/(operator/local|system/watchdog)/",
          "^src/(cli/shell/run-program|testing/rpc-process)[.]ts$",
        ],
      },
      to: { path: "^(node:)?child_process$" },
    },
    {
      name: "no-development-packages",
      comment: "A package that the product imports belongs to PRODUCT_PACKAGES",
      severity: "error",
      // The build bundles the packages of the console's page.
      from: { path: "^src/", pathNot: "^src/console/page/" },
      // Types of "node" are those of @types/node, not of the package that brings Node.js.
      to: {
        dependencyTypes: ["npm-dev"],
        pathNot: `(^|/)node_modules/(${PRODUCT_PACKAGES.join("|")})/`,
        dependencyTypesNot: ["type-only", "triple-slash-type-reference"],
      },
    },
    {
      name: "page-in-the-browser",
      comment: "The console's page runs in a browser: it shares only base and the types of calls",
      severity: "error",
      from: { path: "^src/console/page/" },
      to: { path: "^src/", pathNot: "^src/(base|console/(page|api))/" },
    },
    {
      name: "resolvable",
      comment: "The import leads nowhere",
      severity: "error",
      from: {},
      to: { couldNotResolve: true },
    },
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: "tsconfig.json" },
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["import", "node", "types", "default"],
    },
  },
};
