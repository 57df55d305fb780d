/** Clients that a server knows by a token, or by the URI of a certificate. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { inspect } from "node:util";
import { Command } from "commander";
import { expect, onTestFinished, test, vi } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import { registerShell } from "../../src/cli/index.ts";
import type { ClientOptions, EnsembleClient } from "../../src/client/index.ts";
import { commandDeps } from "../cli/support/command-deps.ts";
import { TestAuthority } from "../support/certificates.ts";
import { MountedSecret } from "../support/mounted-secret.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { SigningKey, TOKEN_LINES, WEB, keySetOf } from "../support/token-issuer.ts";
import { Cable } from "./support/cable.ts";
import { startInProcess } from "./support/in-process-server.ts";
import { statusOf } from "./support/status-of.ts";

const key = new SigningKey();
const expired = key.token({ exp: 1 });
const ownOnly = { acl: [{ perms: 31, id: { scheme: "auth", id: "" } }] };
const presenting = (...tokens: string[]) => ({
  auth: tokens.map((auth) => ({ scheme: "jwt", auth })),
});

async function open(port: number, options: ClientOptions): Promise<EnsembleClient> {
  const client = await connect(`127.0.0.1:${port}`, options);
  onTestFinished(() => client.close());
  return client;
}

async function namesOf(client: EnsembleClient): Promise<string[]> {
  const ids = (await client.whoAmI()).filter(({ scheme }) => scheme !== "ip");
  return ids.map((id) => Object.values(id).join(" "));
}

async function start(settings = "") {
  const folder = temporaryFolder();
  const [keysFile, tokenFile] = [`${folder}/keys`, `${folder}/token`];
  writeFileSync(keysFile, keySetOf(key));
  writeFileSync(tokenFile, `${key.token()}\n`);
  const log = vi.fn();
  const { server } = await startInProcess(
    `${TOKEN_LINES}ensemble.jwt.keysFile=${keysFile}\nadmin.serverPort=0\n${settings}`,
    { ...nullLogger, debug: log, info: log, warn: log, error: log },
  );
  const logged = () => inspect(log.mock.calls, { depth: null, maxArrayLength: null });
  await expect.poll(logged).toContain("Loaded JWT signing keys");
  return { server, port: server.clientPort, keysFile, tokenFile, logged };
}

test("a token's subject owns nodes, and the token shows nowhere", async () => {
  const audit = `${temporaryFolder()}/audit`;
  const { server, port, logged } = await start(`audit.enable=true\nensemble.audit.file=${audit}`);
  const web = await open(port, presenting(expired, key.token(), expired));
  await web.create("/web", "", ownOnly);
  expect(await namesOf(web)).toEqual([`jwt ${WEB}`]);
  const other = await open(port, presenting(key.token({ sub: "other" })));
  await expect(other.getData("/web")).rejects.toMatchObject({ code: "noAuth" });
  const wrong = other.addAuth("jwt", key.token({ aud: "api" }));
  await expect(wrong).rejects.toMatchObject({ code: "authFailed" });
  expect(logged()).toContain("expected the audience 'zk'");
  await expect.poll(() => readFileSync(audit, "utf8")).toContain(WEB);
  await expect.poll(() => readFileSync(audit, "utf8")).toContain("the audience 'zk'");
  const answers = ["dump", "cons", "conf", "sysp", "mntr"].map(async (name) =>
    (await fetch(`http://127.0.0.1:${server.adminPort}/commands/${name}`)).text(),
  );
  const shown = [logged(), readFileSync(audit, "utf8"), ...(await Promise.all(answers))];
  expect(shown.join()).not.toMatch(/eyJ[\w-]{20}|<Buffer/u);
});

test("a session with only an expired token is not served until it adds a valid one", async () => {
  const client = await open((await start()).port, presenting(expired));
  const { sessionId } = client;
  await expect(client.exists("/")).rejects.toMatchObject({ code: "authFailed" });
  await client.addAuth("jwt", key.token());
  expect([await namesOf(client), client.sessionId]).toEqual([[`jwt ${WEB}`], sessionId]);
});

test.each([
  ["an expired token", expired],
  ["a token for another audience", key.token({ aud: "api" })],
])("status reports rejections of %s", async (_, token) => {
  const { port } = await start();
  for (let count = 0; count < 5; count++) {
    const read = open(port, presenting(token)).then((client) => client.exists("/"));
    await expect(read).rejects.toMatchObject({ code: "authFailed" });
  }
  await expect
    .poll(async () => (await statusOf(`127.0.0.1:${port}`)).next.join())
    .toMatch(/\(token authentication failed: \d+, last from 127.0.0.1\)/u);
});

test("a client follows its token file, and a server its file of keys", async () => {
  const enforced = "enforce.auth.enabled=true\nenforce.auth.schemes=jwt";
  const { port, keysFile, tokenFile } = await start(enforced);
  const [transport, warn, next] = [new Cable(), vi.fn(), new SigningKey()];
  const client = await open(port, { tokenFile, transport, logger: { ...nullLogger, warn } });
  await client.create("/mine", "", { mode: "ephemeral" });
  rmSync(tokenFile);
  transport.pullOut();
  transport.plugIn();
  await expect.poll(() => inspect(warn.mock.calls)).toContain("ENOENT");
  writeFileSync(keysFile, keySetOf(next));
  writeFileSync(tokenFile, next.token({ sub: "next" }));
  await expect.poll(() => namesOf(client)).toEqual(["jwt next"]);
  expect((await client.exists("/mine"))?.ephemeralOwner).toBe(client.sessionId);
  const late = await open(port, presenting(key.token()));
  const outcome = () => late.exists("/").catch((error: unknown) => error);
  await expect.poll(outcome).toMatchObject({ code: "authFailed" });
});

test("a server starts without its issuer, and sends clients with tokens away", async () => {
  const url = `ensemble.jwt.keysUrl=https://127.0.0.1:${(await findFreePorts(1))[0]}`;
  const { server } = await startInProcess(`${TOKEN_LINES}${url}\nadmin.enableServer=false`);
  const client = await open(server.clientPort, presenting(key.token(), expired));
  await expect(client.create("/a", "")).rejects.toMatchObject({ code: "connectionLoss" });
  expect(client.hasEnded).toBe(false);
  expect(await (await open(server.clientPort, {})).exists("/a")).toBeNull();
});

test("the shell takes --token-file, and explains a file that is of no use", async () => {
  const { port, tokenFile } = await start();
  const whoami = async () => {
    const [stdin, stdout] = [new PassThrough(), new PassThrough()];
    const program = new Command().exitOverride();
    registerShell(program, commandDeps({ stdin, stdout, stderr: stdout }));
    const flags = ["--token-file", tokenFile, "-s", `127.0.0.1:${port}`, "-t", "40000"];
    await program.parseAsync(["shell", ...flags, "whoami"], { from: "user" });
    return text(stdout.end());
  };
  expect(await whoami()).toContain(`jwt: ${WEB}`);
  writeFileSync(tokenFile, expired);
  await expect(whoami()).rejects.toThrow("the token expired at 1970-01-01T00:00:01.000Z");
  writeFileSync(tokenFile, "password");
  await expect(whoami()).rejects.toThrow(`'${tokenFile}': expected a JSON Web Token`);
});

test("URIs tell certificates with an empty subject apart, if the server is set so", async () => {
  const authority = new TestAuthority();
  const own = authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });
  const stores = new MountedSecret({ own, trusted: [authority] }).lines("ssl");
  const secure = `${stores}client.portUnification=true\n`;
  const as = (uri: string, subject = {}) => ({
    tls: { ca: authority.credentials.cert, ...authority.issue({ subject, uris: [uri] }) },
  });
  const [web, db, named] = [as("spiffe://a/web"), as("spiffe://a/db"), as("urn:n", { CN: "n" })];
  const { port } = await start(`${secure}ensemble.ssl.uriIdentities=true`);
  const [owner, other] = [await open(port, web), await open(port, db)];
  await owner.create("/web", "mine", ownOnly);
  expect(await namesOf(owner)).toEqual(["uri spiffe://a/web"]);
  expect(await owner.exists("/web")).toMatchObject({ dataLength: 4 });
  await expect(other.getData("/web")).rejects.toMatchObject({ code: "noAuth" });
  const claim = other.addAuth("uri", "spiffe://a/web");
  await expect(claim).rejects.toMatchObject({ code: "authFailed" });
  expect(await namesOf(await open(port, named))).toEqual(["x509 CN=n", "uri urn:n"]);
  expect(await namesOf(await open((await start(secure)).port, web))).toEqual(["x509 "]);
});
