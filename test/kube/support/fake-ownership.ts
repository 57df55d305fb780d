/**
 * Tracks who owns which fields of an object, as an API server does in `metadata.managedFields`.
 * When a manager no longer applies a field, the field is removed only if nobody else owns it. A
 * list is a single field, except for finalizers and owner references, where each item is a field.
 */

import { isDeepStrictEqual } from "node:util";
import type { Json, Stored } from "./fake-objects.ts";

/** The fields of one owner. `Update` stands for every write that is not an apply. */
interface Ownership extends Json {
  readonly manager: string;
  readonly operation: "Apply" | "Update";
  /** The paths of the fields, as keys. */
  readonly fields: Readonly<Record<string, object>>;
}

/** One operation of a JSON patch. */
export interface Operation {
  readonly op: "test" | "add" | "replace" | "remove";
  readonly path: string;
  readonly value?: unknown;
}

/** Nobody owns the fields that identify an object. */
const IDENTITY = /^\/(apiVersion|kind|metadata\/(name|namespace|uid|resourceVersion))$/;

/** Lists whose items are fields of their own, with the function that names an item. */
const ITEMS: Readonly<Record<string, (item: unknown) => string>> = {
  "/metadata/finalizers": (item) => String(item).replaceAll("/", "~1"),
  "/metadata/ownerReferences": (item) => String((item as Json)["uid"]),
};

/** Returns the object after an apply. */
export function applied(held: Stored | undefined, manifest: Stored, manager: string): Json {
  const wanted = fieldsOf(manifest);
  const owners = ownersOf(held);
  const isOurs = (one: Ownership): boolean => one.manager === manager && one.operation === "Apply";
  const before = Object.keys(owners.find(isOurs)?.fields ?? {});
  const live = held === undefined ? new Map<string, unknown>() : fieldsOf(held);
  // An owner whose value is overruled no longer owns the field.
  const others = owners
    .filter((one) => !isOurs(one))
    .map((one) => ({
      ...one,
      fields: setOf(
        Object.keys(one.fields).filter(
          (field) => !wanted.has(field) || isDeepStrictEqual(wanted.get(field), live.get(field)),
        ),
      ),
    }));
  for (const field of before) {
    const isOwned = wanted.has(field) || others.some(({ fields }) => field in fields);
    if (!isOwned) live.delete(field);
  }
  for (const [field, value] of wanted) live.set(field, value);
  const own: Ownership = { manager, operation: "Apply", fields: setOf(wanted.keys()) };
  return withOwners({ ...manifest, ...held }, live, [own, ...others]);
}

/** Returns the object after a creation without an apply. */
export function created(manifest: Stored, manager: string): Json {
  const fields = fieldsOf(manifest);
  const own: Ownership = { manager, operation: "Update", fields: setOf(fields.keys()) };
  return withOwners(manifest, fields, [own]);
}

/** Returns the object after a JSON patch, or null if one of the operations fails. */
export function patched(held: Stored, operations: readonly Operation[]): Stored | null {
  const next = structuredClone(held);
  for (const { op, path, value } of operations) {
    const keys = path.split("/").slice(1).map(unescape);
    const last = keys.pop() ?? "";
    let place: unknown = next;
    for (const key of keys) place = (place as Json | undefined)?.[key];
    if (typeof place !== "object" || place === null) return null;
    const target = place as Json;
    if (op === "test") {
      if (!isDeepStrictEqual(target[last], value)) return null;
    } else if (op === "remove") {
      if (!(last in target)) return null;
      if (Array.isArray(place)) place.splice(Number(last), 1);
      else Reflect.deleteProperty(target, last);
    } else {
      target[last] = value;
    }
  }
  return next;
}

function setOf(fields: Iterable<string>): Ownership["fields"] {
  return Object.fromEntries(Array.from(fields, (field) => [field, {}]));
}

function ownersOf(held: Stored | undefined): readonly Ownership[] {
  return (held?.metadata["managedFields"] ?? []) as readonly Ownership[];
}

/** Returns every field with its value, by its path. */
function fieldsOf(object: Json): Map<string, unknown> {
  const fields = new Map<string, unknown>();
  const walk = (value: unknown, path: string): void => {
    if (IDENTITY.test(path) || path === "/metadata/managedFields" || value === undefined) return;
    const nameOf = ITEMS[path];
    if (nameOf !== undefined && Array.isArray(value)) {
      for (const item of value) fields.set(`${path}/${nameOf(item)}`, item);
    } else if (typeof value === "object" && value !== null && !Array.isArray(value)) {
      const entries = Object.entries(value);
      if (entries.length === 0) fields.set(path, {});
      for (const [key, inner] of entries) walk(inner, `${path}/${key.replaceAll("/", "~1")}`);
    } else {
      fields.set(path, value);
    }
  };
  walk(object, "");
  return fields;
}

function withOwners(
  { apiVersion, kind, metadata }: Json,
  fields: ReadonlyMap<string, unknown>,
  owners: readonly Ownership[],
): Json {
  const { name, namespace, uid, resourceVersion } = metadata as Json;
  const managedFields = owners.filter((one) => Object.keys(one.fields).length > 0);
  const identity = { name, namespace, uid, resourceVersion, managedFields };
  const object: Json = { apiVersion, kind, metadata: identity };
  for (const [path, value] of fields) {
    const list = Object.keys(ITEMS).find((one) => path.startsWith(`${one}/`));
    const keys = (list ?? path).split("/").slice(1).map(unescape);
    const last = keys.pop() ?? "";
    let place = object;
    for (const key of keys) place = (place[key] ??= {}) as Json;
    if (list === undefined) place[last] = value;
    else place[last] = [...((place[last] ?? []) as unknown[]), value];
  }
  return object;
}

function unescape(key: string): string {
  return key.replaceAll("~1", "/");
}
