/**
 * Completes the location of an archive with the settings of the S3 client. The SDK finds them where
 * it finds the credentials: in the environment, and then in the user's profile.
 */
import { X509Certificate } from "node:crypto";
import path from "node:path";
import { createSecureContext, getCACertificates, type SecureContext } from "node:tls";
import { externalDataInterceptor, getHomeDir, loadConfig } from "@smithy/core/config";
import { decodeLossy, messageOf } from "../../base/index.ts";
import {
  pathExists,
  readFailureReason,
  readUserBytes,
  readUserText,
} from "../../system/files/index.ts";
import { readVariable } from "../../system/process/read-variable.ts";
import { BackupError } from "../backup-error.ts";
import { isEndpoint, type S3Location } from "./bucket-location.ts";

export interface S3Settings extends S3Location {
  readonly pathStyle: boolean;
  /** The CAs to trust; undefined for those of Node.js. */
  readonly trust: SecureContext | undefined;
}

/** A value, and where the user has set it. */
type Setting = readonly [source: string, value: string | undefined];

/** @throws BackupError `usage` for a wrong setting. */
export async function readS3Settings(location: S3Location): Promise<S3Settings> {
  supplyFile("AWS_CONFIG_FILE", "config");
  supplyFile("AWS_SHARED_CREDENTIALS_FILE", "credentials");
  const [, ignores] = await readSetting(
    ["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"],
    "ignore_configured_endpoint_urls",
  );
  const [source, configured] = await readSetting(
    ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"],
    "endpoint_url",
  );
  const endpoint = location.endpoint ?? (ignores === "true" ? undefined : configured);
  if (endpoint !== undefined && !isEndpoint(endpoint)) {
    const expected = "expected a URL such as https://s3.example.com";
    throw new BackupError("usage", `${source} is '${endpoint}': ${expected}`);
  }
  const otherRegion = async (): Promise<string> =>
    (await readSetting(["AWS_REGION"], "region"))[1] ?? "us-east-1";
  return {
    ...location,
    endpoint,
    region: location.region ?? (endpoint === undefined ? undefined : await otherRegion()),
    pathStyle: location.pathStyle ?? endpoint !== undefined,
    trust: readTrust(await readSetting(["AWS_CA_BUNDLE"], "ca_bundle")),
  };
}

export function credentialsFile(): string {
  return fileOf("AWS_SHARED_CREDENTIALS_FILE", "credentials");
}

function fileOf(variable: string, name: string): string {
  return readVariable(variable) ?? path.join(getHomeDir(), ".aws", name);
}

/**
 * Reads a profile file whenever the SDK needs it. The SDK takes an unreadable one for empty, and
 * goes on with other credentials or another endpoint. So it gets the last text that could be read.
 *
 * @throws BackupError `usage` if the file is unreadable now.
 */
function supplyFile(variable: string, name: string): void {
  const file = fileOf(variable, name);
  // The SDK would take an error for an empty file too, so invalid bytes stay as it decodes them.
  const read = (): string => decodeLossy(readUserBytes(file));
  let text = "";
  try {
    text = read();
  } catch (cause) {
    // A service may have inherited the home directory of another user.
    const isAbsent =
      readVariable(variable) === undefined
        ? !pathExists(file)
        : ["ENOENT", "ENOTDIR"].includes(readFailureReason(cause));
    const advice = `Make it readable, or ignore it with ${variable}=/dev/null`;
    if (!isAbsent) throw new BackupError("usage", `${messageOf(cause)}. ${advice}`, { cause });
  }
  const get = () => new Promise((resolve) => resolve((text = read()))).catch(() => text);
  Object.defineProperty(externalDataInterceptor.getFileRecord(), file, { get, configurable: true });
}

/** Returns the first of the variables that is set, or else an entry of the profile. */
function readSetting(variables: readonly string[], key: string): Promise<Setting> {
  const isSet = ([, value = ""]: Setting): boolean => value !== "";
  return loadConfig<Setting>({
    environmentVariableSelector: (env) =>
      variables.map((name): Setting => [name, env[name]]).find(isSet),
    configFileSelector: (profile, file) => {
      const values = [file?.[`services.${profile["services"]}`]?.[`s3.${key}`], profile[key]];
      return values.map((value): Setting => [`${key} of the profile`, value]).find(isSet);
    },
    default: ["", undefined],
  })();
}

/** The file adds to the usual CAs, because credentials may still come from AWS. */
function readTrust([source, file]: Setting): SecureContext | undefined {
  if (file === undefined) return undefined;
  try {
    const text = readUserText(file);
    // A TLS context would silently ignore an invalid file.
    if (!isCertificate(text)) throw new Error(`expected PEM certificates in ${file}`);
    return createSecureContext({ ca: [...getCACertificates(), text] });
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new BackupError("usage", `Cannot use ${source}: ${error.message}`, { cause: error });
  }
}

function isCertificate(text: string): boolean {
  try {
    return new X509Certificate(text).raw.length > 0;
  } catch {
    return false;
  }
}
