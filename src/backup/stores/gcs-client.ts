/**
 * Requests to the JSON API of Google Cloud Storage. Google's library supplies the access tokens.
 * Its storage client is not used, because it has a transport and retry rules of its own.
 */
import { Readable } from "node:stream";
import { GoogleAuth, gcpMetadata } from "google-auth-library";
import * as v from "valibot";
import { parseRecord } from "../../base/index.ts";
import { readUserText } from "../../system/files/index.ts";
import { readVariable } from "../../system/process/read-variable.ts";
import { BackupError } from "../backup-error.ts";
import { ResponseError } from "./bucket-errors.ts";
import { isEndpoint } from "./bucket-location.ts";
import { readText, type BucketTransport, type Reply, type Sending } from "./bucket-transport.ts";

const AUTH_OPTIONS = {
  scopes: "https://www.googleapis.com/auth/devstorage.read_write",
  // No request needs a project. Without one, the library asks gcloud and the metadata server.
  projectId: "-",
  clientOptions: { transporterOptions: { timeout: 30_000 } },
};

const REFUSAL = v.object({
  message: v.string(),
  errors: v.nullish(v.array(v.object({ reason: v.string() })), []),
});

type Client = Awaited<ReturnType<GoogleAuth["_getApplicationCredentialsFromFilePath"]>>;

/** Reads the key like any user's file. The public ways to pass a key are deprecated. */
class DefaultCredentials extends GoogleAuth {
  override _getApplicationCredentialsFromFilePath(file: string, options?: object): Promise<Client> {
    const parse = Reflect.get(this, "fromStreamAsync") as (...args: unknown[]) => Promise<Client>;
    return parse.call(this, Readable.from(readUserText(file)), options, true, false);
  }
}

export class GcsClient {
  readonly endpoint: string;
  readonly #transport: BucketTransport;
  /** An emulator gets no credentials. */
  readonly #isEmulator: boolean;
  /** Dropped when authentication fails, so that the next attempt rereads the key file. */
  #auth: GoogleAuth | undefined;

  /** @throws BackupError `usage` */
  constructor(endpoint: string | undefined, transport: BucketTransport) {
    const emulator = readVariable("STORAGE_EMULATOR_HOST")?.replace(/^(?!\w+:\/\/)/u, "http://");
    const url = endpoint ?? emulator ?? "https://storage.googleapis.com";
    if (!isEndpoint(url)) {
      throw new BackupError(
        "usage",
        "Cannot use STORAGE_EMULATOR_HOST: expected host:port or a URL",
      );
    }
    this.endpoint = url.replace(/(?:\/storage\/v1)?\/?$/u, "");
    this.#isEmulator = endpoint === undefined && emulator !== undefined;
    this.#transport = transport;
  }

  /** Makes one attempt. Status 308 acknowledges a part of an upload. @throws ResponseError */
  async send(url: string, request: Sending): Promise<Reply> {
    const headers = { ...request.headers, ...(await this.#authorize()) };
    const reply = await this.#transport.send(url, { ...request, headers });
    if (reply.status < 300 || (reply.status === 308 && request.method === "PUT")) return reply;
    if (reply.status === 401) this.#auth = undefined;
    const text = await readText(reply);
    const { success, output } = v.safeParse(REFUSAL, parseRecord(text)["error"]);
    // A download fails with plain text.
    if (!success) throw new ResponseError(reply, undefined, text);
    throw new ResponseError(reply, output.errors[0]?.reason, output.message);
  }

  async #authorize(): Promise<Record<string, string>> {
    if (this.#isEmulator) return {};
    this.#auth ??= new DefaultCredentials(AUTH_OPTIONS);
    try {
      const token = await this.#transport.awaitToken(this.#auth.getAccessToken());
      return { authorization: `Bearer ${token ?? ""}` };
    } catch (error) {
      this.#auth = undefined;
      // The library would remember forever that a new pod's metadata server did not answer.
      gcpMetadata.resetIsAvailableCache();
      throw error;
    }
  }
}
