/** The paths of tenants, which must not overlap. A check costs the same for any number of them. */
import { isInSubtree, isValidPath } from "../../wire/index.ts";

const RESERVED_PATHS = ["/zookeeper", "/keeper", "/ensemble-mirror"];

interface Owner {
  readonly name: string;
  readonly path: string;
}

interface Branch {
  /** The first tenant at or below it. */
  readonly owner: Owner;
  /** Empty at a tenant's own path. */
  readonly children: Map<string, Branch>;
}

export class TenantPaths {
  readonly #top = new Map<string, Branch>();

  /** Adds a tenant's path and returns null, or returns what is expected instead. */
  claim(owner: Owner): string | null {
    const { path } = owner;
    if (!isValidPath(path) || path === "/" || /\s/u.test(path)) return "a path such as /shop";
    const reserved = RESERVED_PATHS.find((top) => isInSubtree(path, top));
    if (reserved !== undefined) return `a path outside ${reserved}`;
    const names = path.slice(1).split("/");
    let children = this.#top;
    for (const [index, name] of names.entries()) {
      const known = children.get(name);
      if (known !== undefined && (known.children.size === 0 || index === names.length - 1)) {
        const other = known.owner;
        return `a path that neither contains nor lies in ${other.path} of ${other.name}`;
      }
      const branch = known ?? { owner, children: new Map<string, Branch>() };
      children.set(name, branch);
      children = branch.children;
    }
    return null;
  }
}
