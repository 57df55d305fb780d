/** Serves the files of the page. They are the same for everybody, and need no login. */
import { createHash } from "node:crypto";
import { extname } from "node:path";
import { gzipSync } from "node:zlib";
import type { RequestHandler } from "express";

/** The text of each file, by its name. */
export type PageFiles = Readonly<Record<string, string>>;

/** Every address outside `/assets/` gets the page, which reads the address itself. */
export function servePage(files: PageFiles): RequestHandler {
  const packed = new Map(
    Object.entries(files).map(([name, text]) => [name, { text, gzip: gzipSync(text) }]),
  );
  const policy = policyOf(files["index.html"] ?? "");
  return (request, response) => {
    response.set("Content-Security-Policy", policy);
    const name = /^\/assets\/(.*)$/u.exec(request.path)?.[1] ?? "index.html";
    const file = packed.get(name);
    if (file === undefined) {
      response.sendStatus(404);
      return;
    }
    response.type(extname(name)).vary("Accept-Encoding").set("Cache-Control", "no-cache");
    if (request.acceptsEncodings("gzip") === false) response.send(file.text);
    else response.set("Content-Encoding", "gzip").send(file.gzip);
  };
}

function policyOf(html: string): string {
  const [, style = ""] = /<style>(.*)<\/style>/su.exec(html) ?? [];
  return [
    "default-src 'self'",
    `style-src 'sha256-${createHash("sha256").update(style).digest("base64")}'`,
    "img-src 'self' data:",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "object-src 'none'",
    // No script can turn text into markup.
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join("; ");
}
