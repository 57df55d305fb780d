/** Texts of the files that set up SASL between servers. */

/** Returns the lines of `zoo.cfg` after 0 to 3 steps of the introduction. */
export function saslSteps(count: number): string {
  const keys = ["enableSasl", "learnerRequireSasl", "serverRequireSasl"].slice(0, count);
  return keys.map((key) => `quorum.auth.${key}=true\n`).join("");
}

export function digestJaas(password = "s3cret"): string {
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  return `QuorumServer { ${module} user_peer="${password}"; };
QuorumLearner { ${module} username="peer" password="${password}"; };`;
}

export function kerberosJaas(keytab: string, principal: string): string {
  const module = "com.sun.security.auth.module.Krb5LoginModule required";
  const options = `useKeyTab=true storeKey=true keyTab="${keytab}" principal="${principal}"`;
  return `QuorumServer { ${module} ${options}; };\nQuorumLearner { ${module} ${options}; };`;
}
