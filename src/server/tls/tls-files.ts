/**
 * Loads the files of one use of TLS together: key store, trust store and revocation lists. The
 * result serves both ends of a handshake.
 */
import { constants, type X509Certificate } from "node:crypto";
import type { SecureContext } from "node:tls";
import { ConfigError, type TlsSettings } from "../../config/index.ts";
import type { Trust } from "./check-chain.ts";
import { bestKeys, type KeyRequirements, type KeyPair } from "./choose-keys.ts";
import { contextOf, prepareAccepting, type Accepting } from "./handshakes.ts";
import { readRevocationLists } from "./read-revocation-lists.ts";
import { keysIn, storeOf, trustedIn } from "./store.ts";

/** The content of the files at one moment. */
interface TlsContent extends Trust {
  readonly keys: readonly KeyPair[];
}

/** The content, with the keys that are chosen from it. */
export interface TlsFiles extends TlsContent {
  readonly accepting: Accepting;
  /** Only servers dial each other; null for the other uses. */
  readonly dialling: { readonly pair: KeyPair; readonly context: SecureContext } | null;
  /** The certificate of the first key for the accepting end. */
  readonly own: X509Certificate;
  /** The keys of both ends. */
  readonly inUse: readonly KeyPair[];
}

/** The time, and the hosts of this server, if its certificates must name one. */
export type CheckContext = Omit<KeyRequirements, "trusted">;

/** @throws ConfigError when a file cannot be used. */
export function loadTlsFiles(settings: TlsSettings, checkContext: CheckContext): TlsFiles {
  const { keyStore, trustStore, crlFile } = settings;
  const keys = keysIn(storeOf(keyStore));
  const trusted = trustStore === null ? [] : trustedIn(storeOf(trustStore));
  const lists = crlFile === null ? [] : readRevocationLists(crlFile);
  return chooseKeys(settings, { keys, trusted, lists }, checkContext);
}

/** @throws ConfigError when OpenSSL refuses the chosen keys. */
export function chooseKeys(
  settings: TlsSettings,
  { keys, trusted, lists }: TlsContent,
  checkContext: CheckContext,
): TlsFiles {
  const { ciphers, minVersion, maxVersion } = settings;
  const options = {
    sessionIdContext: "ensemble",
    minVersion,
    maxVersion,
    ...(ciphers === null ? {} : { ciphers }),
    honorCipherOrder: true,
    // Connections outlast tickets, and a resumed TLS session would skip the client's certificate.
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET,
  };
  const isBetweenServers = "dialsTls" in settings;
  // Other servers trust what this one does. Clients have trust stores of their own.
  const demands = isBetweenServers ? { ...checkContext, trusted } : checkContext;
  try {
    const serving = bestKeys(keys, "serverAuth", demands);
    const plan = { options, serving, trusted, lists };
    const [pair] = isBetweenServers ? bestKeys(keys, "clientAuth", demands) : [];
    return {
      keys,
      trusted,
      lists,
      accepting: prepareAccepting(plan),
      dialling: pair === undefined ? null : { pair, context: contextOf(plan, [pair]) },
      own: serving[0]!.own,
      inUse: pair === undefined || serving.includes(pair) ? serving : [...serving, pair],
    };
  } catch (error) {
    throw filesError(settings, `files that OpenSSL accepts (${String(error)})`);
  }
}

/** Creates an error about the files as a whole. It names the line of the key store. */
export function filesError({ keyStore }: TlsSettings, expected: string): ConfigError {
  const { file, line, key, location } = keyStore;
  return new ConfigError({ file, line, key: `${key}.location`, expected, found: location });
}
