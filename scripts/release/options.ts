/** The command line of `npm run release`. */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { EnsembleError, messageOf, wrongValue } from "../../src/base/index.ts";
import { ARCHITECTURES, type Architecture } from "./files.ts";

export interface ReleaseOptions {
  readonly folder: string;
  /** The image's name without a tag. */
  readonly repository: string;
  /** Where the folder's files will be served, with a `/` at its end; empty if that is not known. */
  readonly downloadUrl: string;
  readonly architectures: readonly Architecture[];
}

export const USAGE = `Usage: npm run release -- DIR [--image NAME] [--download-url URL] [--arch NAME]

Writes everything that users install to DIR, which must be empty or new.

  --image NAME        the image's name without a tag, for the archive, the chart and the
                      manifests (default: ensemble)
  --download-url URL  where you will serve the files of DIR, for krew's manifests
  --arch NAME         builds the image and the download for Linux only for amd64 or arm64
                      (default: both)`;

const HOST = /^[\da-z][\d.a-z-]*(?::\d+)?$/iu;
const PART = /^[\da-z]+(?:(?:[._]|__|-+)[\da-z]+)*$/u;

/** Returns null for `--help`. @param cwd is the folder in which npm was called. */
export function readOptions(args: readonly string[], cwd: string): ReleaseOptions | null {
  const { values, positionals } = parse(args);
  if (values.help === true) return null;
  const [folder = "", ...others] = positionals;
  if (folder === "" || others.length > 0) {
    throw new EnsembleError("usage", `Expected one folder\n\n${USAGE}`);
  }
  const { image = "ensemble", "download-url": url, arch } = values;
  const { host, parts } = splitRepository(image);
  if ((host !== null && !HOST.test(host)) || !parts.every((part) => PART.test(part))) {
    const expected = "a name in lower case without a tag, such as registry.example.com/ensemble";
    throw wrongValue("--image", image, expected);
  }
  const downloadUrl = url === undefined ? "" : readUrl(url);
  const architectures = ARCHITECTURES.filter((name) => name === (arch ?? name));
  if (architectures.length === 0) throw wrongValue("--arch", arch ?? "", "amd64 or arm64");
  return { folder: resolve(cwd, folder), repository: image, downloadUrl, architectures };
}

/** The first part names a registry if it has a dot or a port, or is `localhost`. */
export function splitRepository(repository: string): { host: string | null; parts: string[] } {
  const [first = "", ...rest] = repository.split("/");
  const hasHost = rest.length > 0 && (/[.:]/u.test(first) || first === "localhost");
  return hasHost ? { host: first, parts: rest } : { host: null, parts: [first, ...rest] };
}

function parse(args: readonly string[]) {
  const options = {
    image: { type: "string" },
    "download-url": { type: "string" },
    arch: { type: "string" },
    help: { type: "boolean", short: "h" },
  } as const;
  try {
    return parseArgs({ args: [...args], options, allowPositionals: true });
  } catch (cause) {
    throw new EnsembleError("usage", `${messageOf(cause)}\n\n${USAGE}`, { cause });
  }
}

function readUrl(text: string): string {
  const url = URL.parse(text);
  // The address is published, and the names of files are appended to it.
  if (url === null || !/^https?:$/u.test(url.protocol) || url.href !== url.origin + url.pathname) {
    const expected = "an http or https address without a login, a query or a fragment";
    throw new EnsembleError("usage", `Cannot use --download-url: expected ${expected}`);
  }
  return url.href.endsWith("/") ? url.href : `${url.href}/`;
}
