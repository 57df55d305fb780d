/** The commands that are clients, against a server that requires TLS and a SASL login. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerMirror, registerShell, registerSubtree } from "../../src/cli/index.ts";
import { ShellRun } from "../cli/shell/support/run-shell.ts";
import { linesOf } from "../cli/support/run-commands.ts";
import { TestAuthority, pkcs12Of } from "../support/certificates.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { startInProcess } from "./support/in-process-server.ts";

const authority = new TestAuthority();
const own = authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });
const client = authority.issue({ subject: { CN: "client" } });
const old = authority.issue({ subject: { CN: "client" }, days: [-2, -1] });
const files = {
  old: old.key + old.cert,
  ca: authority.credentials.cert,
  server: own.key + own.cert,
  ...client,
  both: client.key + client.cert,
  p12: pkcs12Of(client.key, [client.cert], "blue"),
  wrong: "red\n",
  jaas: 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="green"; };',
};
const env = { ENSEMBLE_SASL_PASSWORD: "green", ENSEMBLE_TLS_PASSWORD: "blue" };

/** Starts the server. In the lines that `run` takes, `@name` stands for one of the files. */
async function start() {
  const folder = temporaryFolder();
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  const { server } = await startInProcess(`secureClientPort=0
secureClientPortAddress=127.0.0.1
admin.enableServer=false
ssl.keyStore.location=${folder}/server
ssl.trustStore.location=${folder}/ca
ssl.hostnameVerification=false
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
java.security.auth.login.config=${folder}/jaas
sessionRequireClientSASLAuth=true`);
  const address = `127.0.0.1:${server.secureClientPort}`;
  const run = async (command: string, line: string): Promise<string> => {
    const words = `${command} --tls-ca @ca --sasl-user bob -s ${address} -t 40000 ${line}`;
    const args = words.split(" ").map((word) => word.replace("@", `${folder}/`));
    const lines = await linesOf([registerShell, registerSubtree], args, { env });
    return lines.map((each) => `${each}\n`).join("");
  };
  return { run, address, folder };
}

test("shell, export and import use a certificate in each form, and a password", async () => {
  const { run } = await start();
  const who = await run("shell", "--tls-cert @both -waitforconnection whoami");
  expect(who.split("\n")).toEqual(expect.arrayContaining(["sasl: bob", "x509: CN=client"]));
  await run("shell", "--tls-cert @both create /a hello sasl:bob:cdrwa");
  await run("export", "--tls-cert @cert --tls-key @key /a -o @export");
  await run("import", "--tls-cert @p12 @export --to /b");
  expect(await run("shell", "--tls-cert @both --tls-server-name server get /b")).toBe("hello\n");
});

test("zkCli's properties file gives the stores, and JVMFLAGS the login", async () => {
  const { address, folder } = await start();
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule";
  const jaas = `Client { ${module} required username="bob" password="green"; };`;
  writeFileSync(join(folder, "client.jaas"), jaas);
  const file = join(folder, "client.properties");
  writeFileSync(
    file,
    `zookeeper.client.secure=true
zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty
zookeeper.ssl.keyStore.location=${folder}/p12
zookeeper.ssl.keyStore.password=blue
zookeeper.ssl.trustStore.location=${folder}/ca
zookeeper.ssl.hostnameVerification=false
zookeeper.request.timeout=5000`,
  );
  // The server's certificate does not have this name.
  const server = address.replace("127.0.0.1", "localhost");
  const words = ["-server", server, "-timeout", "40000", "-client-configuration", file, "whoami"];
  const JVMFLAGS = `-Xmx1g -Djava.security.auth.login.config=${folder}/client.jaas`;
  const { lines, told } = await new ShellRun(["shell", ...words], { env: { JVMFLAGS } }).done;
  expect(lines).toEqual(expect.arrayContaining(["sasl: bob", "x509: CN=client"]));
  expect(told).toContain(`${file}:7: zookeeper.request.timeout has no effect\n`);
});

test("an expired certificate of the command is named", async () => {
  const { run } = await start();
  const said = () => run("shell", "--tls-cert @old -t 1000 ls /").catch(String);
  await expect.poll(said).toContain("this client's certificate expired at");
});

test("a wrong password is reported", async () => {
  const { run } = await start();
  const wrong = "--tls-cert @both --sasl-password-file @wrong";
  const reason = "the server rejected the password of 'bob'";
  await expect(run("shell", `${wrong} ls /`)).rejects.toThrow(reason);
  await expect(run("export", `${wrong} --exact /`)).rejects.toThrow(reason);
});

test("a mirror has a certificate and a password for each side", async () => {
  const { run, address, folder } = await start();
  await run("shell", "--tls-cert @both create /a hello sasl:bob:cdrwa");
  const passwords = {
    ENSEMBLE_SOURCE_SASL_PASSWORD: "green",
    ENSEMBLE_TARGET_SASL_PASSWORD: "green",
  };
  const access = ["source", "target"].flatMap((side) => [
    `--${side}-tls-ca=${folder}/ca`,
    `--${side}-tls-cert=${folder}/both`,
    `--${side}-sasl-user=bob`,
  ]);
  await linesOf(
    [(program, deps) => registerMirror(program, { ...deps, host: "here" })],
    ["mirror", "start", "--once", `${address}/a`, `${address}/b`, ...access],
    { env: passwords },
  );
  expect(await run("shell", "--tls-cert @both get /b")).toBe("hello\n");
});
