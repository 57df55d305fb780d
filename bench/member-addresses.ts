/**
 * Simulates the members of many ensembles for an operator. Each member has its own address in
 * 127.0.0.0/8, as a pod would have. It answers the operator's admin requests, and as much of
 * ZooKeeper's client protocol as is needed to read a configuration. There are no real servers, so
 * that only the operator is measured.
 */
import { createServer as createHttpServer } from "node:http";
import { createServer, type Server, type Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { EnsembleTarget } from "../src/operator/members/member-access.ts";
import type { ObservedReport, ReportedTenant } from "../src/operator/plan/ensemble-observed.ts";
import { VERSION_TEXT } from "../src/server/admin/server-facts.ts";
import type { FakeMembers } from "../test/operator/reconcile/support/fake-members.ts";

/** The ports on which the operator contacts the member in a pod. Neither can be changed. */
const ADMIN_PORT = 8080;
const CLIENT_PORT = 2181;

/** The member at an address. */
export interface Resident {
  readonly members: FakeMembers;
  readonly sid: number;
  /** The key and the certificate of its client port; undefined before it has any. */
  readonly pem: string | undefined;
}

/** Operation codes of ZooKeeper 3.9, and sizes of fields in its frames. */
const OpCode = { getData: 4, sync: 9 } as const;
const STAT_BYTES = 68;
const PASSWORD_BYTES = 16;
const TLS_HANDSHAKE = 0x16;

export class MemberAddresses {
  readonly #servers: Server[] = [];
  readonly #residentAt: (address: string) => Resident;

  constructor(residentAt: (address: string) => Resident) {
    this.#residentAt = residentAt;
  }

  /** Starts to answer at the address with this number, and returns the address. */
  open(index: number): string {
    const address = `127.80.${index >> 8}.${index & 255}`;
    const admin = createHttpServer((request, response) => {
      const resident = this.#residentAt(address);
      if (resident.members.silent.has(resident.sid)) return;
      const command = request.url?.split("/").at(-1);
      void stateOf(resident).then((state) => {
        const fields = command === "environment" ? { "zookeeper.version": VERSION_TEXT } : state;
        response.writeHead(state === null ? 503 : 200, { "content-type": "application/json" });
        response.end(JSON.stringify({ command, error: null, ...fields }));
      });
    });
    const client = createServer((socket) => this.#accept(socket, address));
    this.#servers.push(admin.listen(ADMIN_PORT, address), client.listen(CLIENT_PORT, address));
    return address;
  }

  close(): void {
    for (const server of this.#servers) server.close();
  }

  /** The client port serves both TLS and plaintext. */
  #accept(socket: Socket, address: string): void {
    socket.on("error", () => socket.destroy());
    const { members, sid, pem } = this.#residentAt(address);
    if (members.silent.has(sid)) {
      socket.resume();
      return;
    }
    socket.once("readable", () => {
      const first = socket.read() as Buffer | null;
      if (first === null) return;
      socket.unshift(first);
      const options = { isServer: true, key: pem, cert: pem };
      this.#serve(first[0] === TLS_HANDSHAKE ? new TLSSocket(socket, options) : socket, address);
    });
  }

  #serve(socket: Socket, address: string): void {
    let rest: Buffer = Buffer.alloc(0);
    let isConnected = false;
    socket.on("error", () => socket.destroy());
    socket.on("data", (chunk) => {
      rest = Buffer.concat([rest, chunk]);
      while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
        const end = 4 + rest.readInt32BE(0);
        const frame = rest.subarray(4, end);
        rest = rest.subarray(end);
        socket.write(withLength(isConnected ? this.#answer(frame, address) : acceptance(frame)));
        isConnected = true;
      }
    });
  }

  #answer(frame: Buffer, address: string): Buffer {
    const header = Buffer.alloc(16);
    frame.copy(header, 0, 0, 4);
    const op = frame.readInt32BE(4);
    if (op === OpCode.sync) return Buffer.concat([header, withLength(Buffer.from("/"))]);
    if (op !== OpCode.getData) return header;
    const committed = this.#residentAt(address).members.committed;
    const lines = (committed?.voters ?? []).map((sid) => {
      return `server.${sid}=${address}:2888:3888:participant;${CLIENT_PORT}\n`;
    });
    const text = `${lines.join("")}version=${(committed?.version ?? 0n).toString(16)}`;
    return Buffer.concat([header, withLength(Buffer.from(text)), Buffer.alloc(STAT_BYTES)]);
  }
}

/** Returns the answer to `member_state`; null if the member does not run. */
async function stateOf({ members, sid }: Resident): Promise<object | null> {
  const target = { members: [{ sid }] } as unknown as EnsembleTarget;
  const report = (await members.readReports(target)).get(sid);
  if (report === undefined) return null;
  return {
    server_id: sid,
    role: report.role === "none" ? "electing" : report.role,
    epoch: report.epoch,
    zxid: hex(report.zxid),
    config_version: hex(report.configVersion),
    ensemble_id: report.ensembleUid,
    disk_problem: report.diskProblem,
    voters: report.voters ?? members.alive,
    volume_state: report.volumeState ?? "complete",
    fenced: report.fenced ?? [],
    settings: { digest: report.settings?.digest, awaiting_restart: [] },
    tls: tlsOf(report),
    tenants: report.tenants?.map(tenantOf),
    quorum_sasl_step: 0,
    disk_keys: [],
    data_room: null,
    alerts: [],
    load: { clients: 0, uptime_ms: 0, shed_ago_ms: null },
    learners: (report.learners ?? []).map((one) => ({ server_id: one, is_synced: true, lag: 0 })),
  };
}

function tlsOf({ tls }: ObservedReport): object {
  const stage = tls?.stage;
  return {
    ssl_quorum: stage === "Dialling" || stage === "Required",
    port_unification: stage === "Dialling" || stage === "Accepting",
    plain_links: tls?.plainLinks,
    ...tls?.loaded,
  };
}

function tenantOf({ name, revision, state, znodes, bytes }: ReportedTenant): object {
  const unused = { connections: 0, watches: 0, requests: 0, delayed_requests: 0 };
  const usage = { znodes, bytes, ...unused, previous_password_connections: 0 };
  const sizes = { znodes: null, bytes: null, connections: null, watches: null };
  const limits = { ...sizes, requests_per_second: null, bytes_per_second: null };
  return { name, path: `/${name}`, acl: "Enforced", revision, state, usage, limits };
}

/** Builds the answer to the first frame of a connection: a session with the requested timeout. */
function acceptance(request: Buffer): Buffer {
  const body = Buffer.alloc(4 + 4 + 8);
  body.writeInt32BE(request.readInt32BE(12), 4);
  body.writeBigInt64BE(1n, 8);
  return Buffer.concat([body, withLength(Buffer.alloc(PASSWORD_BYTES)), Buffer.alloc(1)]);
}

function withLength(bytes: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

function hex(value: bigint): string {
  return `0x${value.toString(16)}`;
}
