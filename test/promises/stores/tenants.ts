/** The passwords of tenants, one of them in a rotation: on Kubernetes, and under `ensemble up`. */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Records } from "../../../src/operator/tenants/member-secret.ts";
import type { ZkError } from "../../../src/index.ts";
import { Team, grantOf, textsOf } from "../../operator/reconcile/support/team.ts";
import type { Facts } from "../support/facts.ts";
import { PREVIOUS } from "../support/recordings.ts";
import { openClient, type Version } from "../support/version.ts";
import {
  KINDS,
  ensembleUidOf,
  inWorld,
  install,
  reach,
  readObjects,
  writeObjects,
} from "./simulated-cluster.ts";
import type { Store } from "./store.ts";
import { UP_MANIFEST, startUp } from "./up-folder.ts";

const TEAMS = ["shop", "search"];
const SPEC = { tls: { enabled: false }, tenancy: { tenants: TEAMS.map((name) => grantOf(name)) } };

export const tenantObjects: Store = {
  name: "tenant-objects",
  since: PREVIOUS,
  async write(version, folder) {
    const objects = await inWorld(version, async (world) => {
      world.hasTenants = true;
      const teams = TEAMS.map((name) => new Team(world, name));
      for (const team of teams) team.claim();
      await reach(world, SPEC);
      for (const team of teams) await team.when("Ready");
      const shop = teams[0]!;
      const first = shop.password;
      shop.claim({ passwordGeneration: 2 });
      await world.until(() => shop.password !== first && shop.works());
      await shop.when("Ready");
      const kinds = [...KINDS, "ensembletenants"];
      return Object.fromEntries(kinds.map((kind) => [kind, world.server.all(kind)]));
    });
    return [writeObjects(folder, objects)];
  },
  open: (version, folder) =>
    inWorld(version, async (world) => {
      const objects = readObjects(folder);
      const secret = objects["secrets"]!.find((one) => one.metadata.name === "zk-member-tenants");
      const { logins } = JSON.parse(textsOf(secret)["records.json"]!) as Records;
      world.hasTenants = true;
      install(world, objects, ensembleUidOf(objects));
      // Changes show that the operator is in charge, because the old statuses say Ready already.
      await reach(world, { ...SPEC, observers: 1 });
      const facts: Facts = {};
      for (const name of TEAMS) {
        const team = new Team(world, name);
        team.claim({ overlapSeconds: 700_000 });
        await team.when("Ready");
        facts[`${name}: password`] = team.password;
        // Only the members' records have the previous password.
        const { password, previousPassword } = logins[`${name}.app`]!;
        facts[`${name}: accepted`] = [password, previousPassword].filter(
          (one) => one !== undefined && team.works(one),
        );
      }
      return facts;
    }),
};

const UP_TENANCY = `  tenancy:
    tenants:
      - { namespace: shop, name: app, path: /shop }
`;

const passwordFile = (folder: string, kind: string): string =>
  join(folder, `up/tenants/shop.app.${kind}`);

export const upTenants: Store = {
  name: "up-tenants",
  since: PREVIOUS,
  async write(version, folder) {
    writeFileSync(join(folder, "ensemble.yaml"), UP_MANIFEST + UP_TENANCY);
    {
      await using up = await startUp(version, folder);
      await using client = await logIn(version, up.addresses, passwordFile(folder, "password"));
      await up.until(async () => (await client.exists("/shop")) !== null);
      await client.create("/shop/orders", "7");
    }
    renameSync(passwordFile(folder, "password"), passwordFile(folder, "previous"));
    writeFileSync(passwordFile(folder, "password"), "chosen-by-the-team\n");
    return ["ensemble.yaml", "up"];
  },
  async open(version, folder) {
    await using up = await startUp(version, folder);
    const facts: Facts = {};
    for (const kind of ["password", "previous"]) {
      await using client = await logIn(version, up.addresses, passwordFile(folder, kind));
      facts[`read with ${kind}`] = (await client.getText("/shop/orders")).text;
    }
    await using stranger = await openClient(version, up.addresses.join());
    facts["read without a login"] = await stranger
      .getText("/shop/orders")
      .catch((error: unknown) => (error as ZkError).code);
    return facts;
  },
};

function logIn(version: Version, addresses: string[], file: string) {
  const auth = `shop.app:${readFileSync(file, "utf8").trim()}`;
  return openClient(version, addresses.join(), { auth: [{ scheme: "digest", auth }] });
}
