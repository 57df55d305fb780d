/** The connection to a container of Azure Blob Storage. Each call makes one attempt. */
import { ContainerClient, type IHttpClient } from "@azure/storage-blob";
import { readVariable } from "../../system/process/read-variable.ts";
import { BackupError } from "../backup-error.ts";
import { ResponseError } from "./bucket-errors.ts";
import type { BucketLocation } from "./bucket-location.ts";
import { readText, type BucketTransport, type Sending } from "./bucket-transport.ts";

const CONNECTION = "AZURE_STORAGE_CONNECTION_STRING";
/** A token is replaced this long before it expires. */
const REFRESH_MS = 120_000;

/** Without a connection string, the library finds an identity. @throws BackupError `usage` */
export async function createAzureClient(
  location: BucketLocation,
  transport: BucketTransport,
): Promise<ContainerClient> {
  const options = {
    httpClient: httpClientOf(transport),
    retryOptions: { maxTries: 1 },
    // The transport chooses the proxy. The library would reject a variable without a scheme.
    proxyOptions: { host: "http://unused.invalid", port: 80 },
  };
  // An env file keeps its quotes.
  const connection = readVariable(CONNECTION)?.replace(/^(["'])(.*)\1\s*$/su, "$2");
  if (connection !== undefined) return connect(connection, location, options);
  const { bucket, endpoint, account = readVariable("AZURE_STORAGE_ACCOUNT") ?? "" } = location;
  if (endpoint === undefined && !/^[a-z0-9]{3,24}$/u.test(account)) {
    const name = "3 to 24 lowercase letters and digits in ?account= or AZURE_STORAGE_ACCOUNT";
    throw new BackupError("usage", `No valid storage account: expected ${name}, or ${CONNECTION}`);
  }
  const service = endpoint?.replace(/\/$/u, "") ?? `https://${account}.blob.core.windows.net`;
  const { DefaultAzureCredential } = await import("@azure/identity");
  const identity = new DefaultAzureCredential();
  let held = { token: "", expiresOnTimestamp: 0 };
  const getToken: typeof identity.getToken = async (...args) => {
    if (held.expiresOnTimestamp < Date.now() + REFRESH_MS)
      held = await transport.awaitToken(identity.getToken(...args));
    // The library refreshes an unexpired token in the background, where a refusal is unhandled.
    return { token: held.token, expiresOnTimestamp: 0 };
  };
  return new ContainerClient(`${service}/${bucket}`, { getToken }, options);
}

function connect(connection: string, location: BucketLocation, options: object): ContainerClient {
  let client: ContainerClient;
  try {
    client = new ContainerClient(connection, location.bucket, options);
  } catch {
    // The library's error can contain the string.
    const expected = "expected a connection string with an AccountKey or a SharedAccessSignature";
    throw new BackupError("usage", `Cannot use ${CONNECTION}: ${expected}`);
  }
  // The library's guess from the host is empty for a DNS zone endpoint.
  const named =
    /AccountName=(\w+)/u.exec(connection) ?? /\/\/(\w+)\.z\d+\.blob\./u.exec(client.url);
  const own = named?.[1] ?? client.accountName;
  const { account = own, endpoint = "" } = location;
  if (account === own && client.url.startsWith(endpoint)) return client;
  throw new BackupError("usage", `${CONNECTION} and the location name different storage accounts`);
}

/** Throws for a refusal, because the library's error would contain the signed request. */
function httpClientOf(transport: BucketTransport): IHttpClient {
  return {
    async sendRequest(request) {
      const reply = await transport.send(request.url, {
        method: request.method,
        headers: request.headers.toJson(),
        body: request.body as Sending["body"],
      });
      const { status } = reply;
      if (status >= 300) {
        const message = /<Message>([^<]*)/u.exec(await readText(reply))?.[1] ?? "";
        throw new ResponseError(reply, reply.headers["x-ms-error-code"], message);
      }
      // The library exports no constructor for headers.
      const headers = request.headers.clone();
      for (const name of headers.headerNames()) headers.remove(name);
      for (const [name, value] of Object.entries(reply.headers)) headers.set(name, value);
      if (request.streamResponseStatusCodes?.has(status) === true)
        return { request, status, headers, readableStreamBody: reply.body };
      const bodyAsText = await readText(reply);
      if (/[?&]comp=list/u.test(request.url) && !bodyAsText.includes("<Blobs"))
        throw new Error("the response is not a listing of blobs");
      return { request, status, headers, bodyAsText };
    },
  };
}
