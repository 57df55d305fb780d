/** ZooKeeper's C client logs in with Cyrus SASL and a ticket of MIT's KDC. */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { TestKdc, requireKdc } from "../support/kdc.ts";
import { programPath } from "../support/other-clients.ts";
import { describeWithPeers } from "../support/real-peers.ts";
import { installSaslCClient } from "../support/sasl-c-client.ts";

const SERVICE = "zookeeper/127.0.0.1@A.TEST";

await describeWithPeers("The C client", [requireKdc, installSaslCClient], () => {
  test("logs in with Kerberos, but not with a ticket for another key", async () => {
    const kdc = await TestKdc.create(temporaryFolder());
    onTestFinished(() => kdc.stop());
    const alice = await kdc.add("alice", "alice.keytab");
    const options = `useKeyTab=true keyTab="${await kdc.add(SERVICE, "keytab")}" principal="${SERVICE}"`;
    const module = "com.sun.security.auth.module.Krb5LoginModule required";
    writeFileSync(kdc.file("jaas"), `Server { ${module} ${options}; };`);
    const ensemble = await TestEnsemble.start(1, {
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      "java.security.auth.login.config": kdc.file("jaas"),
      "java.security.krb5.conf": kdc.env.KRB5_CONFIG,
      sessionRequireClientSASLAuth: true,
    });
    onTestFinished(() => ensemble.dispose());
    await kdc.run(
      "gcc",
      "-o",
      "client",
      programPath("c/kerberos.c"),
      ...(await installSaslCClient()),
    );
    const logIn = async (): Promise<string> => {
      await kdc.run("kinit", "-k", "-t", alice, "alice");
      return kdc.run(kdc.file("client"), ensemble.connectString());
    };

    expect(await logIn()).toBe("sasl:alice@A.TEST\n");
    await kdc.admin(`cpw -randkey ${SERVICE}`);
    expect(await logIn()).toMatch(/^failed: /u);
    const log = (): string => readFileSync(ensemble.process(1).logPath, "utf8");
    await expect.poll(log).toContain("no AES key in the keytab decrypts the ticket");
  });
});
