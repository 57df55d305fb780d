/** Loads Node's TLS module on demand. It costs memory, and parses all root certificates at once. */
export function loadTls(): typeof import("node:tls") {
  return process.getBuiltinModule("node:tls");
}
