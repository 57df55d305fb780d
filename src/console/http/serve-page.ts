/** Serves the files of the page. They are the same for everybody, and need no login. */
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
  return (request, response) => {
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
