/** What a server reports about a tenant. A limit is null if there is none. */
import * as v from "valibot";
import type { DeepReadonly } from "../base/index.ts";
import { text } from "./fields.ts";

const count = v.number();
const limit = v.nullable(count);

export const tenantReport = v.object({
  name: text,
  path: text,
  acl: text,
  revision: v.nullable(text),
  state: v.picklist(["Pending", "PathTaken", "Adopting", "Ready"]),
  /** Present if its subtree is marked as a move's copy. A closed one is also `PathTaken`. */
  is_copy: v.exactOptional(v.boolean()),
  usage: v.object({
    znodes: count,
    bytes: count,
    connections: count,
    watches: count,
    requests: count,
    delayed_requests: count,
    previous_password_connections: count,
  }),
  limits: v.object({
    znodes: limit,
    bytes: limit,
    connections: limit,
    watches: limit,
    requests_per_second: limit,
    bytes_per_second: limit,
  }),
});

export type TenantReport = DeepReadonly<v.InferOutput<typeof tenantReport>>;
