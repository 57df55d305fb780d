/** Runs ZooKeeper's own tests of TLS, SASL and Kerberos against Ensemble servers. */
import { describeWithPeers } from "../support/real-peers.ts";
import { testEachClass } from "../support/test-each-class.ts";
import { installSecurityExtras } from "../support/zookeeper-security-tests.ts";
import { installZooKeeperTests } from "../support/zookeeper-tests.ts";
import { SECURITY_CLASSES } from "../zookeeper-tests/security-classes.ts";

const installers = [installZooKeeperTests, installSecurityExtras];

await describeWithPeers("ZooKeeper's own security tests on our server", installers, () => {
  testEachClass(SECURITY_CLASSES, installSecurityExtras);
});
