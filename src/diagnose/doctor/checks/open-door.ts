/** Finds a world-writable root on a public address, and exposed passwords. */
import { isLoopback } from "../../../base/index.ts";
import { admitsAnonymous, admitsWithoutCertificate } from "../../../config/index.ts";
import type { ClientAccess } from "../../../config/index.ts";
import { isPublic } from "../addresses.ts";
import { error, gap, given, optional, subjectsOf, warning } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import { UnavailableFact } from "../facts.ts";
import type { Facts, FileFacts, Known, ServerFacts, Settings, Subject } from "../facts.ts";
import { clientPortsOf, isOn, propertiesOf, textOf } from "../settings.ts";

export const openDoor: Check = {
  name: "open-door",
  passMessage: "no world-writable root on a public address, and no superuser password in plaintext",
  run: (facts) => [
    ...(facts.file === null ? [] : evaluateFile(facts.file, facts)),
    ...facts.servers.flatMap((server) => evaluateServer(server, facts)),
    ...subjectsOf(facts).flatMap((subject) =>
      given(subject, propertiesOf(subject), (settings) => evaluateSuperUser(subject, settings)),
    ),
    ...facts.servers.flatMap((server) => {
      const settings = optional(propertiesOf(server));
      return settings === undefined ? [] : evaluateSessions(server, settings);
    }),
  ],
};

function evaluateFile(file: FileFacts, { tree }: Facts): Outcome[] {
  const isRootOpen = optional(tree)?.isRootOpen ?? file.isRootOpen;
  return given(file, listeningAt(file), (addresses) => evaluateRoot(file, addresses, isRootOpen));
}

function evaluateServer(server: ServerFacts, { tree, status }: Facts): Outcome[] {
  if (status?.isRootClosed === true) return [];
  const isRootOpen = tree instanceof UnavailableFact ? tree : tree.isRootOpen;
  const listening = listeningAt(server);
  const addresses = [...server.reachedAt, ...(optional(listening) ?? [])];
  // Behind NAT, only the clients' addresses show that the Internet gets through.
  const clients = [...(optional(server.connections)?.byAddress.keys() ?? [])];
  const outcomes = evaluateRoot(server, addresses, isRootOpen, clients);
  const isSettled = outcomes.length > 0 || isRootOpen === false;
  return listening instanceof UnavailableFact && !isSettled ? [gap(server, listening)] : outcomes;
}

function evaluateRoot(
  subject: Subject,
  addresses: readonly string[],
  isRootOpen: Known<boolean>,
  clients: readonly string[] = [],
): Outcome[] {
  const address = addresses.find(isPublic);
  const client = clients.find(isPublic);
  const settings = optional(propertiesOf(subject));
  if ((address ?? client) === undefined) return [];
  if (settings !== undefined && !admitsAnonymous(accessOf(subject, settings))) return [];
  const where =
    address === undefined
      ? `a client connected from the public address ${client ?? ""}`
      : `the server listens on the public address ${address}`;
  const fix = "Close the client port with clientPortAddress or a firewall, and set an ACL on /";
  return given(subject, isRootOpen, (isOpen) =>
    isOpen ? [error(subject, `The root znode is world-writable, and ${where}`, fix)] : [],
  );
}

/** Returns the addresses at which a server accepts clients. */
function listeningAt(subject: Subject): Known<string[]> {
  const { settings, host } = subject;
  if (settings instanceof UnavailableFact) return settings;
  const hosts = clientPortsOf(subject, settings).map((port) => port.host);
  if (hosts.every((one) => one !== null && (isLoopback(one) || isPublic(one)))) {
    return hosts.filter((one) => one !== null);
  }
  if (host instanceof UnavailableFact) return host;
  const resolve = (name: string): string[] =>
    host.peers.find((peer) => peer.host === name)?.addresses ?? [name];
  return hosts.flatMap((one) => (one === null ? host.addresses : resolve(one)));
}

/** What is unknown counts as open. */
function accessOf(subject: Subject, settings: Settings): ClientAccess {
  const whole = optional(subject.settings);
  return {
    isOpen: true,
    takesPlain: whole === undefined || hasPlaintextListener(subject, whole),
    needsCertificate: (settings.texts.get("ssl.clientAuth") ?? "need").toLowerCase() === "need",
    requiredSchemes: requiredSchemesOf(settings),
  };
}

function requiredSchemesOf(settings: Settings): string[] | null {
  if (isOn(settings, "sessionRequireClientSASLAuth")) return ["sasl"];
  if (!isOn(settings, "enforce.auth.enabled")) return null;
  return textOf(settings, "enforce.auth.schemes").match(/\w+/gu) ?? [];
}

function hasPlaintextListener(subject: Subject, settings: Settings): boolean {
  return clientPortsOf(subject, settings).some(
    ({ host, isPlain }) => isPlain && (host === null || !isLoopback(host)),
  );
}

function evaluateSessions(subject: ServerFacts, settings: Settings): Outcome[] {
  if (subject.state.kind !== "answers" || subject.state.isEnsemble) return [];
  const access = accessOf(subject, settings);
  if (access.requiredSchemes === null || !admitsWithoutCertificate(access)) return [];
  const problem = "Clients must log in, but anyone can compute a session's password and resume it";
  const fix = "Require client certificates, or migrate to Ensemble";
  const found = warning(subject, problem, `${fix}: see 'ensemble docs security/session-keys'`);
  return [{ ...found, isAdvice: true }];
}

function evaluateSuperUser(subject: Subject, settings: Settings): Outcome[] {
  if (!settings.texts.has("DigestAuthenticationProvider.superDigest")) return [];
  const problem =
    "superDigest is set, and clients may connect without TLS: its password is exposed";
  const fix = "Move clients to secureClientPort, and bind clientPort to loopback";
  return given(subject, subject.settings, (whole) =>
    hasPlaintextListener(subject, whole) ? [warning(subject, problem, fix)] : [],
  );
}
