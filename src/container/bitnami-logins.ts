/** The variables of `bitnami/zookeeper` for SASL, with clients and between servers. */
import { join } from "node:path";
import { JAAS_KEY } from "../config/index.ts";
import { wrongVariable, type Draft, type Login } from "./draft.ts";

/** @param folder - where the JAAS file belongs. */
export function addLogins(draft: Draft, folder: string): void {
  const file = join(folder, "zoo_jaas.conf");
  const forClients = "ZOO_ENABLE_AUTH";
  const forServers = "ZOO_ENABLE_QUORUM_AUTH";
  const hasLogins = draft.takeSwitch(forClients) === true;
  if (hasLogins) {
    const provider = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";
    draft.set("authProvider.1", provider, forClients);
    draft.set(JAAS_KEY, file, forClients);
    draft.rootUsers = takeUsers(draft, "ZOO_SERVER");
    addUsers(draft, "Server", draft.rootUsers);
    addLogin(draft, "Client", "ZOO_CLIENT");
  }
  draft.markIgnored(/^ZOO_(?:CLIENT|SERVER)_(?:USER|PASSWORD)/u, `${forClients} is not yes`);
  const isAnonymous = draft.takeSwitch("ALLOW_ANONYMOUS_LOGIN");
  const isEmpty = draft.takeSwitch("ALLOW_EMPTY_PASSWORD");
  if (!hasLogins && !(isAnonymous ?? isEmpty ?? !draft.ignored.has(forClients))) {
    const name =
      isAnonymous === undefined && isEmpty === false
        ? "ALLOW_EMPTY_PASSWORD"
        : "ALLOW_ANONYMOUS_LOGIN";
    throw wrongVariable(name, `yes, or ${forClients}=yes`);
  }
  if (draft.takeSwitch(forServers) === true) {
    for (const key of ["enableSasl", "learnerRequireSasl", "serverRequireSasl"]) {
      draft.set(`quorum.auth.${key}`, "true", forServers);
    }
    draft.set(JAAS_KEY, file, forServers);
    const users = takeUsers(draft, "ZOO_QUORUM_SERVER");
    addUsers(draft, "QuorumServer", users);
    if (!addLogin(draft, "QuorumLearner", "ZOO_QUORUM_LEARNER") || users.length === 0) {
      const needed = "ZOO_QUORUM_LEARNER_USER and ZOO_QUORUM_SERVER_USERS";
      throw wrongVariable(forServers, `${needed} to be set as well`);
    }
  }
  draft.markIgnored(/^ZOO_QUORUM_(?:LEARNER|SERVER)_/u, `${forServers} is not yes`);
}

function takeUsers(draft: Draft, start: string): Login[] {
  const listOf = (name: string): string[] => draft.take(name)?.match(/[^\s;,]+/gu) ?? [];
  const users = listOf(`${start}_USERS`);
  const passwords = listOf(`${start}_PASSWORDS`);
  if (users.length !== passwords.length) {
    const expected = `${users.length} passwords, one for each of ${start}_USERS`;
    throw wrongVariable(`${start}_PASSWORDS`, expected, `${passwords.length} of them`);
  }
  const odd = users.find((user) => /["'=\\{}]/u.test(user));
  if (odd !== undefined) throw wrongVariable(`${start}_USERS`, "no special characters", odd);
  return users.map((user, index) => ({ user, password: passwords[index]! }));
}

function addUsers(draft: Draft, section: string, logins: readonly Login[]): void {
  const options = logins.map(({ user, password }) => [`user_${user}`, password] as const);
  addSection(draft, section, options);
}

/** Returns whether the user is set. */
function addLogin(draft: Draft, section: string, start: string): boolean {
  const user = draft.take(`${start}_USER`);
  if (user === undefined) {
    draft.markIgnored(new RegExp(`^${start}_PASSWORD`, "u"), `${start}_USER is not set`);
    return false;
  }
  const password = draft.take(`${start}_PASSWORD`);
  if (password === undefined) throw wrongVariable(`${start}_PASSWORD`, "it to be set");
  addSection(draft, section, Object.entries({ username: user, password }));
  return true;
}

function addSection(
  draft: Draft,
  name: string,
  options: readonly (readonly [string, string])[],
): void {
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  const lines = options.map(([key, value]) => `\n    ${key}=${JSON.stringify(value)}`);
  draft.logins.push(`${name} {\n  ${module}${lines.join("")};\n};\n`);
}
