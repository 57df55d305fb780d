/** Takes the paths of nodes apart. */
export function nameOf(path: string): string {
  return path === "/" ? "/" : path.slice(path.lastIndexOf("/") + 1);
}

export function parentOf(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf("/")));
}

/** Returns the nodes above a node, from the root on. */
export function ancestorsOf(path: string): string[] {
  return path === "/" ? [] : [...ancestorsOf(parentOf(path)), parentOf(path)];
}

/** Returns the beginning that the paths of all nodes below this one have. */
export function prefixOf(path: string): string {
  return path === "/" ? path : `${path}/`;
}
