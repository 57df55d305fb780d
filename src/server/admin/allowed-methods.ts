/**
 * Restricts the HTTP methods of a path. A path that allows GET also allows HEAD and OPTIONS, as in
 * ZooKeeper, because many health checks and load balancers use them.
 */
import type { Request, RequestHandler } from "express";

/** The methods that a path defines; HEAD and OPTIONS follow from them. */
export type Method = "GET" | "POST";

/**
 * Creates a handler to install before the others of a path. It answers OPTIONS and refuses methods
 * that are not allowed.
 */
export function allowMethods(methodsOf: (request: Request) => readonly Method[]): RequestHandler {
  return (request, response, next) => {
    const methods = methodsOf(request);
    const allowed = [...methods, ...(methods.includes("GET") ? ["HEAD"] : []), "OPTIONS"];
    if (request.method !== "OPTIONS" && allowed.includes(request.method)) {
      next();
      return;
    }
    response.set("Allow", allowed.join(", "));
    if (request.method === "OPTIONS") response.end();
    else response.status(405).json({ error: `This path allows ${methods.join(" and ")}` });
  };
}
