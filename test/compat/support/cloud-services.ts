/** How to start and reach the emulator of each object store. */
import { randomUUID } from "node:crypto";
import { ContainerClient, ContainerSASPermissions } from "@azure/storage-blob";
import { vi } from "vitest";
import { AzureStore } from "../../../src/backup/stores/azure-store.ts";
import { GcsStore } from "../../../src/backup/stores/gcs-store.ts";
import { S3Store } from "../../../src/backup/stores/s3-store.ts";
import type { ArchiveStore } from "../../../src/backup/stores/store.ts";
import { SmallS3 } from "../../backup/support/small-s3.ts";
import {
  azureConnection,
  installAzurite,
  installFakeGcs,
} from "../../support/installs/cloud-emulators.ts";
import { startAzurite, startFakeGcs, type Emulator } from "./cloud-emulators.ts";

export interface Service {
  readonly installs: readonly (() => Promise<unknown>)[];
  readonly start: (folder: string) => Promise<Emulator>;
  /** Sets the variables for an endpoint, and returns a new location. */
  readonly locate: (endpoint: string) => Promise<string>;
  readonly open: (...args: Parameters<typeof S3Store.open>) => Promise<ArchiveStore>;
  /** Limits a listing to three names per page. */
  readonly shorten: (url: string) => string;
  /** Matches the requests that can complete the object `a/1`. */
  readonly commit: RegExp;
}

export const SERVICES: Record<string, Service> = {
  S3: {
    installs: [],
    start: () => SmallS3.start(),
    locate: async (endpoint) => `s3://backups/${randomUUID()}/a b?endpoint=${endpoint}`,
    open: (...args) => S3Store.open(...args),
    shorten: (url) => url,
    commit: /a\/1\?(?:x-id=PutObject|uploadId)/u,
  },
  GCS: {
    installs: [installFakeGcs],
    start: startFakeGcs,
    locate: async (endpoint) => {
      vi.stubEnv("STORAGE_EMULATOR_HOST", new URL(endpoint).host);
      return `gs://backups/${randomUUID()}/a b`;
    },
    open: async (...args) => new GcsStore(...args),
    shorten: (url) => url.replace("?prefix=", "?maxResults=3&prefix="),
    commit: /multipart|upload_id/u,
  },
  Azure: {
    installs: [installAzurite],
    start: startAzurite,
    // Unlike an account key, a SAS does not sign the query that the proxy changes.
    locate: async (endpoint) => {
      const url = await new ContainerClient(azureConnection(endpoint), "backups").generateSasUrl({
        permissions: ContainerSASPermissions.parse("rwdl"),
        expiresOn: new Date(Date.now() + 3_600_000),
      });
      const connection = `BlobEndpoint=${endpoint}/tests;SharedAccessSignature=${url.split("?")[1]}`;
      vi.stubEnv("AZURE_STORAGE_CONNECTION_STRING", connection);
      return `azblob://backups/${randomUUID()}/a b`;
    },
    open: (...args) => AzureStore.open(...args),
    shorten: (url) => url.replace("maxresults=500", "maxresults=3"),
    commit: /^PUT (?!.*blockid)/u,
  },
};
