/** Sends a server's own writes for its tenants to the leader. Nobody gets a reply. */
import { CreateMode, JuteWriter, OpCode, type Acl } from "../../wire/index.ts";
import {
  writeCreateRequest,
  writePathVersionRequest,
  writeSetAclRequest,
  writeSetDataRequest,
} from "../../wire/index.ts";
import type { Submission } from "../clients/pending-requests.ts";

/** The cxid of these writes. No result is recorded for a negative one. */
export const TENANCY_CXID = -119;

const SUPER = [{ scheme: "super", id: "" }];

/** Only superusers pass it, and every leader accepts it. */
const CLOSED: readonly Acl[] = [{ perms: 0, id: { scheme: "world", id: "anyone" } }];

export class RecordWriter {
  readonly #route: (submission: Submission) => void;

  constructor(route: (submission: Submission) => void) {
    this.#route = route;
  }

  create(path: string, data: Buffer, acl = CLOSED): void {
    const request = { path, data, acl, flags: CreateMode.persistent, ttlMs: undefined };
    this.#send(0n, OpCode.create, (out) => writeCreateRequest(out, request));
  }

  createEphemeral(path: string, sessionId: bigint): void {
    const flags = CreateMode.ephemeral;
    const request = { path, data: null, acl: CLOSED, flags, ttlMs: undefined };
    this.#send(sessionId, OpCode.create, (out) => writeCreateRequest(out, request));
  }

  setData(path: string, data: Buffer, version: number): void {
    this.#send(0n, OpCode.setData, (out) => writeSetDataRequest(out, { path, data, version }));
  }

  setAcl(path: string, acl: readonly Acl[], version: number): void {
    this.#send(0n, OpCode.setACL, (out) => writeSetAclRequest(out, { path, acl, version }));
  }

  delete(path: string): void {
    this.#send(0n, OpCode.delete, (out) => writePathVersionRequest(out, { path, version: -1 }));
  }

  #send(sessionId: bigint, type: number, write: (out: JuteWriter) => void): void {
    const out = new JuteWriter(256);
    write(out);
    this.#route({ sessionId, cxid: TENANCY_CXID, type, body: out.take(), authInfo: SUPER });
  }
}
