/** Linux's table of mounts, in the format of `/proc/self/mountinfo` (proc(5)). */

export interface Mount {
  readonly point: string;
  /** The directory of the file system that is mounted: not `/` for a container's volume. */
  readonly root: string;
  readonly type: string;
  /** The options of the file system, not those of this mount. */
  readonly options: readonly string[];
}

export function parseMounts(mountinfo: string): Mount[] {
  return mountinfo.split("\n").flatMap((line) => {
    const [ofMount = "", ofSystem = ""] = line.split(" - ");
    const [root, point] = ofMount.split(" ").slice(3, 5).map(unescapePath);
    const [type = "", , options = ""] = ofSystem.split(" ");
    if (root === undefined || point === undefined) return [];
    return [{ point, root, type, options: options.split(",") }];
  });
}

/** Returns the deepest mount at or above an absolute path, and of those at one point the latest. */
export function findMount(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts
    .filter(({ point }) => point === "/" || `${path}/`.startsWith(`${point}/`))
    .sort((left, right) => left.point.length - right.point.length)
    .at(-1);
}

function unescapePath(text: string): string {
  return text.replaceAll(/\\([0-7]{3})/gu, (_, octal: string) =>
    String.fromCodePoint(Number.parseInt(octal, 8)),
  );
}
