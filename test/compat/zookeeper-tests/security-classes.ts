/**
 * ZooKeeper's test classes of TLS and Kerberos, and of SASL between servers. They show a refusal by
 * waiting half a minute, and their time limits need an idle machine. So only `npm run test:security`
 * runs them.
 */
import type { RunningClass } from "./classes.ts";

const SEVERAL_ADDRESSES = "gives a server several addresses, which our server refuses";
const leftOut = { testValidCredentialsWithMultiAddresses: SEVERAL_ADDRESSES };

/** The longest ones come first. */
export const SECURITY_CLASSES: readonly RunningClass[] = [
  {
    name: "server.quorum.QuorumSSLTest",
    leftOut: {
      testQuorumSSLWithMultipleAddresses: SEVERAL_ADDRESSES,
      testHostnameVerificationForInvalidMultiAddressServerConfig: SEVERAL_ADDRESSES,
      testCertificateRevocationList:
        "sets ssl.quorum.crl, which our server refuses: it reads lists from a file, and fetches none",
      testHostnameVerificationWithInvalidIpAddressAndValidHostname:
        "differs on purpose: it admits a server by the PTR record of its address (CVE-2026-24281)",
      testOCSP: "sets ssl.quorum.ocsp, which our server refuses",
    },
  },
  { name: "server.quorum.auth.QuorumAuthUpgradeTest" },
  { name: "server.quorum.auth.QuorumKerberosHostBasedAuthTest", leftOut },
  { name: "server.quorum.auth.QuorumDigestAuthTest", leftOut },
  { name: "server.quorum.auth.QuorumKerberosAuthTest", leftOut },
  { name: "server.quorum.auth.QuorumAuthObserverTest" },
  { name: "test.SaslKerberosAuthOverSSLTest" },
  { name: "test.SaslDigestAuthOverSSLTest" },
  { name: "test.SSLAuthTest" },
];
