/** The transfer of restored data from a restore job to the members. */
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fetchRestored } from "../../src/backup/restore/fetch-restored.ts";
import { isMember, type MemberTls } from "../../src/backup/restore/offer-access.ts";
import { nullLogger } from "../../src/base/index.ts";
import { issueLeaf, issueRoot } from "../../src/operator/certificates/issue.ts";
import { formatCertificates, formatKey } from "../../src/operator/certificates/stores.ts";
import { openMounted, readRestoreTls, readSettings } from "../../src/operator/in-pod/mounted.ts";
import { takeRestored } from "../../src/operator/in-pod/prepare-restored.ts";
import { stage } from "../../src/operator/in-pod/staged-data.ts";
import { Folder, nodeFiles } from "../../src/storage/index.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { OFFERED, startOffer } from "./support/offer.ts";

test("an offer needs its token, and serves only its own files", async () => {
  const { source, home } = await startOffer();
  writeFileSync(join(home, "other"), "");
  const statusOf = async (url: string) => (await fetch(url, { method: "HEAD" })).status;
  for (const name of ["", ...OFFERED]) {
    expect(await statusOf(source + name)).toBe(200);
    expect(await statusOf(source.replace("token", "wrong") + name)).toBe(404);
  }
  expect(await statusOf(`${source}other`)).toBe(404);
});

test.for(OFFERED)("a member keeps nothing if %s has a wrong checksum", async (name) => {
  const [{ source, home }, root] = [await startOffer(), temporaryFolder()];
  writeFileSync(join(home, name), "2");
  await expect(fetchRestored(source, new Folder(nodeFiles, join(root, "new")))).rejects.toThrow(
    "wrong checksum",
  );
  expect(readdirSync(root)).toEqual([]);
});

test("a member stages only the offer that the operator has chosen", async () => {
  const [{ source }, dataDir] = [await startOffer(), temporaryFolder()];
  const { checksum } = (await (await fetch(source)).json()) as { checksum: string };
  const run = (wanted: string) =>
    stage({ dataDir, encryption: null } as never, { ensembleUid: "a", source, checksum: wanted });
  await expect(run("other")).rejects.toThrow("the offered data has changed");
  expect(readdirSync((await run(checksum)).path)).toEqual(OFFERED);
});

test("a file name in an offer cannot leave the target directory", async () => {
  const [{ source }, root] = [await startOffer(), temporaryFolder()];
  await fetchRestored(source, new Folder(nodeFiles, join(root, "new")), {
    accept: async ({ files }) => {
      for (const file of files) Object.assign(file, { name: `../token/${file.name}` });
    },
  });
  expect(readdirSync(join(root, "new"))).toEqual(OFFERED);
});

const DOMAIN = "zk-members.shop.svc.cluster.local";
const REQUEST = { commonName: "test", nowMs: Date.now(), days: 1 };
const ROOT = issueRoot(REQUEST);

/** Writes a certificate for `domain` from `issuer`, beside the trusted `ROOT`. */
function certify(domain = DOMAIN, issuer = ROOT): MemberTls {
  const folder = temporaryFolder();
  const { key, chain } = issueLeaf(REQUEST, [`*.${domain}`], issuer);
  const tls = { keyFile: join(folder, "key.pem"), caFile: join(folder, "ca.pem"), domain: DOMAIN };
  writeFileSync(tls.keyFile, formatKey(key) + formatCertificates(chain));
  writeFileSync(tls.caFile, formatCertificates(ROOT.chain));
  return tls;
}

async function download(source: string, tls?: MemberTls): Promise<string[]> {
  const folder = new Folder(nodeFiles, join(temporaryFolder(), "new"));
  await fetchRestored(source, folder, { tls });
  return readdirSync(folder.path);
}

test("with TLS, only the members' certificate gets the data", async () => {
  const tls = certify();
  const { source } = await startOffer({ tls, plainFrom: null });
  expect(await download(source, tls)).toEqual(OFFERED);
  for (const name of ["", ...OFFERED]) expect((await fetch(source + name)).status).toBe(403);
  await expect(download(source, certify("other.example.com"))).rejects.toThrow("not recognise");
  await expect(download(source, certify(DOMAIN, issueRoot(REQUEST)))).rejects.toThrow("Cannot");
  const anonymous = { protocol: "https:", ca: readFileSync(tls.caFile), servername: `a.${DOMAIN}` };
  const asked = new Promise((resolve, reject) =>
    get(source, anonymous, resolve).on("error", reject),
  );
  await expect(asked).rejects.toThrow();
});

test("with TLS, probes and the operator's page stay plain", async () => {
  const { source } = await startOffer({ tls: certify(), plainFrom: null });
  expect((await fetch(new URL("/readyz", source))).status).toBe(200);
  const headers = { "ensemble-recorded": "none" };
  expect(await (await fetch(source, { headers })).json()).toMatchObject({ nodeCount: 1 });
  expect((await fetch(`${source}snapshot.1`, { headers })).status).toBe(403);
});

test("a member with TLS takes data from no other source", async () => {
  for (const tls of [
    undefined,
    certify("other.example.com"),
    certify(DOMAIN, issueRoot(REQUEST)),
  ]) {
    const { source } = await startOffer({ tls });
    await expect(download(source, certify())).rejects.toThrow(/altnames|certificate|SSL/u);
  }
});

test("an offer uses a renewed certificate, and serves members of both releases", async () => {
  const tls = certify("other.example.com");
  const { source } = await startOffer({ tls, plainFrom: "localhost" });
  await expect(download(source, certify())).rejects.toThrow("altnames");
  writeFileSync(tls.keyFile, readFileSync(certify().keyFile));
  expect([await download(source, certify()), await download(source)]).toEqual([OFFERED, OFFERED]);
});

test.for<[string, string | null | undefined, boolean]>([
  ["192.0.2.7", "192.0.2.7", true],
  ["::ffff:192.0.2.7", "192.0.2.7", true],
  ["2001:db8::7", "2001:db8:0::7", true],
  ["192.0.2.8", "192.0.2.7", false],
  ["192.0.2.7", undefined, false],
  ["127.0.0.6", "192.0.2.7", true],
  ["192.0.2.1", "192.0.2.7", true],
  ["127.0.0.1", null, false],
])("without TLS, the address %s is a member of %s: %s", async ([remoteAddress, plainFrom, is]) => {
  const socket = { remoteAddress, localAddress: "192.0.2.1" } as never;
  expect(await isMember(socket, { plainFrom })).toBe(is);
});

test("a member fetches with the TLS that the operator orders", async () => {
  const [tls, config, dataDir] = [certify(), temporaryFolder(), temporaryFolder()];
  const { source } = await startOffer({ tls, plainFrom: null });
  const stores = `ssl.quorum.keyStore.location=${tls.keyFile}\nssl.quorum.trustStore.location=${tls.caFile}`;
  writeFileSync(join(config, "zoo.cfg"), `dataDir=${dataDir}\n${stores}\n`);
  const mounted = openMounted(config);
  expect(await readRestoreTls(mounted)).toBeUndefined();
  writeFileSync(join(config, "mutual"), DOMAIN);
  const settings = await readSettings(mounted);
  await takeRestored(mounted, source, { settings, ensembleUid: "a", logger: nullLogger });
  expect(readdirSync(join(dataDir, "version-2"))).toEqual(OFFERED);
});
