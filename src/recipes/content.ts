/** Lets programs read the data of items, members and cached nodes as text or JSON. */
import { textOf, valueOf } from "../client/index.ts";

/** The views of `data`. Both throw a ZkError `marshallingError` when it has another format. */
export interface Content {
  /** Returns the data as UTF-8. */
  text(): string;
  /** Returns the value of the JSON in the data. Nothing checks that it has the type `T`. */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- as `getJson`
  json<T = unknown>(): T;
}

/** An object with data, and a path or id for error messages. */
type Carrier = { readonly data: Buffer | null } & (
  | { readonly path: string }
  | { readonly id: string }
);

/** Not enumerable, so that the objects still compare and print as plain data. */
const views: PropertyDescriptorMap = {
  text: {
    value(this: Carrier): string {
      return textOf(nameOf(this), this.data);
    },
  },
  json: {
    value(this: Carrier & Content): unknown {
      return valueOf(nameOf(this), this.text());
    },
  },
};

/** Adds the views to an object. */
export function withContent<T extends Carrier>(carrier: T): T & Content {
  return Object.defineProperties(carrier, views) as T & Content;
}

function nameOf(carrier: Carrier): string {
  return "path" in carrier ? carrier.path : carrier.id;
}
