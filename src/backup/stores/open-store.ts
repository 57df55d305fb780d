/** Opens the store that a location stands for. */
import { existsSync } from "node:fs";
import { BackupError } from "../backup-error.ts";
import { FolderStore } from "./folder-store.ts";
import type { RetryOptions } from "./bucket-retry-policy.ts";
import { readIdentity, readRecipients } from "./seal-keys.ts";
import { SealedStore } from "./sealed-store.ts";
import type { ArchiveStore } from "./store.ts";

const EXPECTED = "expected a directory, or an s3://, gs:// or azblob:// URL";

/** The keys of an encrypted archive. */
export interface StoreKeys {
  /** Public keys to encrypt for, or files that contain them. */
  readonly recipient?: readonly string[];
  /** Files with private keys, to read with. */
  readonly identity?: readonly string[];
}

/**
 * Opens an archive. Encrypted objects can be read with an identity, and new ones are encrypted if
 * there is a recipient or an identity.
 *
 * @param location the path of a directory, or an `s3://`, `gs://` or `azblob://` URL.
 * @throws BackupError `usage` when it is neither, or for a bad key.
 */
export async function openStore(
  location: string,
  { recipient = [], identity = [] }: StoreKeys = {},
  waiting: RetryOptions = {},
): Promise<ArchiveStore> {
  const identities = identity.map(readIdentity);
  // Whoever reads an archive with a private key also encrypts for that key.
  const recipients = [
    ...recipient.flatMap(readRecipients),
    ...identities.map(({ recipient: own }) => own),
  ];
  return new SealedStore(await openBackend(location, waiting), { recipients, identities });
}

/** A mistyped bucket must not become a new local directory. */
function openFolder(location: string): FolderStore {
  // As from an unset variable. It would mean the working directory.
  if (location === "")
    throw new BackupError("usage", "The archive's location is empty: expected a directory or URL");
  const isUrl = /^\s*(?:s3a?|gc?s|az(?:blob|ure)?|https?)(?::|\/\/)/iu.test(location);
  const isSecret = /(?:AccountKey|SharedAccessSignature)=/iu.test(location);
  if (!(isUrl || isSecret) || existsSync(location)) return new FolderStore(location);
  const advice = isSecret ? ". A connection string belongs in AZURE_STORAGE_CONNECTION_STRING" : "";
  throw new BackupError("usage", `Malformed archive location: ${EXPECTED}${advice}`);
}

async function openBackend(location: string, waiting: RetryOptions): Promise<ArchiveStore> {
  const scheme = /^([a-z][a-z0-9+.-]*):\/\//iu.exec(location)?.[1]?.toLowerCase();
  if (scheme === undefined) return openFolder(location);
  // Each vendor's library takes up to half a second to load.
  if (scheme === "s3") return (await import("./s3-store.ts")).S3Store.open(location, waiting);
  if (scheme === "gs") return new (await import("./gcs-store.ts")).GcsStore(location, waiting);
  if (scheme === "azblob") {
    return (await import("./azure-store.ts")).AzureStore.open(location, waiting);
  }
  throw new BackupError("usage", `Unsupported archive scheme '${scheme}://': ${EXPECTED}`);
}
