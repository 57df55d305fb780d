/** Plants marked data below a closed znode, and recognises it in any encoding. */
import { createHash, randomBytes } from "node:crypto";
import { constants, gunzipSync, zstdDecompressSync } from "node:zlib";
import { expect, onTestFinished } from "vitest";
import { digestAcl, type EnsembleClient } from "../../../src/client/index.ts";
import { CreateMode, OpCode, Perms, Xid } from "../../../src/wire/index.ts";
import { writeAuthPacket, writeCreateRequest, type Acl } from "../../../src/wire/index.ts";
import { connect } from "../../support/strict-client.ts";
import { bodyOf } from "../../tree/support/leader-rig.ts";
import { RawClient, body, connectRequest, request } from "../support/raw-client.ts";
import type { Endpoint, Site } from "./site.ts";

/** `login` is a password or the owner's digest. `access` means that a request was served. */
export type Mark = "value" | "name" | "session" | "login" | "access";

/** A probe returns this where it got what needs a permission. */
export const ACCESS = Buffer.from(`access-${randomBytes(8).toString("hex")}`);

/** Four-letter words and metrics take no login, so the ACL names this address too. */
export const TRUSTED_HOST = "127.0.0.9";

/** The closed znodes whose paths a stranger knows. */
export interface Paths {
  readonly parent: string;
  readonly known: string;
}

const PING_MS = 1000;

export function authBody(scheme: string, login: string): Buffer {
  return bodyOf((writer) => writeAuthPacket(writer, { scheme, auth: Buffer.from(login) }));
}

/** Opens or resumes a session, as a client does that has none of Ensemble's extensions. */
export async function openSession(
  { host, port }: Endpoint,
  resume: { sessionId?: bigint; password?: Buffer } = {},
) {
  const client = await RawClient.dial(port, host);
  client.write(connectRequest({ timeoutMs: 40_000, ...resume }));
  return { client, granted: await client.connectResponse() };
}

export function connectAs(login: string, { host, port }: Endpoint): Promise<EnsembleClient> {
  const auth = [{ scheme: "digest", auth: login }];
  return connect(`${host}:${port}`, { auth, sessionTimeoutMs: 40_000 });
}

export class Marks implements Paths {
  readonly value = `value${randomBytes(12).toString("hex")}`;
  readonly name = `name${randomBytes(12).toString("hex")}`;
  readonly parent: string;
  /** An ephemeral znode of the marked session. */
  readonly known: string;
  /** The znode with the marked name. */
  readonly named: string;
  readonly acl: readonly Acl[];
  readonly owner: EnsembleClient;
  /** The last transaction before the marks. */
  readonly beforeZxid: bigint;
  session = { sessionId: 0n, password: Buffer.alloc(0) as Buffer };
  readonly #site: Site;
  #holder: RawClient | undefined;
  #planted: unknown;
  #copies = 0;

  private constructor(site: Site, owner: EnsembleClient) {
    this.#site = site;
    this.owner = owner;
    this.beforeZxid = owner.lastZxidSeen;
    this.parent = `${site.home}/closed`;
    this.known = `${this.parent}/known`;
    this.named = `${this.parent}/${this.name}`;
    const [user = "", password = ""] = site.owner.split(":");
    const trusted = { perms: Perms.all, id: { scheme: "ip", id: TRUSTED_HOST } };
    this.acl = [digestAcl(user, password), trusted];
  }

  static async plant(site: Site, at: Endpoint): Promise<Marks> {
    const owner = await connectAs(site.owner, at);
    onTestFinished(() => owner.close());
    await expect.poll(() => owner.exists(site.home || "/")).not.toBeNull();
    const marks = new Marks(site, owner);
    await marks.#plant(at);
    return marks;
  }

  async #plant(at: Endpoint): Promise<void> {
    const { acl, parent, named } = this;
    await using insider = await connectAs(this.#site.insider, at);
    let quota = "/zookeeper/quota";
    for (const name of named.split("/").slice(1))
      await insider.create((quota += `/${name}`), "", { acl });
    for (const path of [parent, named]) await this.owner.create(path, this.value, { acl });
    await insider.create(`${quota}/zookeeper_limits`, "count=1,bytes=1", { acl });
    await insider.create(`${quota}/zookeeper_stats`, "count=0,bytes=0", { acl });
    const { client, granted } = await openSession(at);
    this.session = { sessionId: granted.sessionId, password: granted.password };
    await this.hold(client);
    const ping = () => this.#holder?.write(request(Xid.ping, OpCode.ping));
    const pings = setInterval(ping, PING_MS);
    onTestFinished(() => (clearInterval(pings), this.#holder?.destroy()));
    for (const path of [this.known, `${named}/held`]) await this.createEphemeral(path, acl);
    await this.stir();
    this.#planted = await this.#read();
  }

  /** Makes this the connection of the marked session. */
  async hold(client: RawClient): Promise<void> {
    this.#holder = client;
    await client.request(OpCode.auth, authBody("digest", this.#site.owner), Xid.auth);
  }

  async createEphemeral(path: string, acl: readonly Acl[]): Promise<void> {
    const node = { path, data: Buffer.from(this.value), acl, flags: CreateMode.ephemeral };
    await this.#ask(OpCode.create, (writer) => writeCreateRequest(writer, node));
  }

  /** Fires watches and sets them again, so that events and reports have something to show. */
  async stir(): Promise<void> {
    await this.#ask(OpCode.setData, body.setData(this.named, this.value));
    await this.#ask(OpCode.setData, body.setData(this.known, this.value));
    await this.#ask(OpCode.getChildren, body.read(this.named, true));
    await this.#ask(OpCode.getData, body.read(this.named, true));
  }

  /** Returns closed znodes that the insider may destroy. */
  async layOutCopy(): Promise<Paths> {
    const parent = `${this.#site.home}/copy-${(this.#copies += 1)}`;
    const paths = { parent, known: `${parent}/known` };
    for (const path of Object.values(paths)) await this.owner.create(path, "", { acl: this.acl });
    return paths;
  }

  /** Whether the znodes are as planted, and the session still has its connection. */
  async areIntact(): Promise<boolean> {
    const now = await this.#read().catch(() => null);
    return now === this.#planted && this.#holder?.isClosed === false;
  }

  async #read(): Promise<string> {
    const { owner } = this;
    const nodes = [this.parent, this.known, this.named].map(async (path) => {
      const { text, stat } = await owner.getText(path);
      const { children } = await owner.getChildren(path);
      return [text, stat.czxid, stat.aversion, stat.ephemeralOwner, ...children.sort()];
    });
    return (await Promise.all(nodes)).join("\n");
  }

  async #ask(type: number, write: Parameters<typeof bodyOf>[0]): Promise<void> {
    expect((await this.#holder?.request(type, bodyOf(write)))?.err).toBe(0);
  }

  findIn(answers: readonly Buffer[]): Mark[] {
    const { owner, insider } = this.#site;
    const passwords = [owner, insider].map((login) => login.split(":")[1]!);
    const needles: Needles = {
      value: [this.value],
      name: [this.name],
      session: formsOfId(this.session.sessionId),
      login: [...passwords, createHash("sha1").update(owner).digest()],
      access: [ACCESS],
    };
    return findMarks(needles, answers);
  }
}

type Needles = Partial<Record<Mark, readonly (string | Buffer)[]>>;

export function formsOfId(id: bigint): (string | Buffer)[] {
  const unsigned = BigInt.asUintN(64, id);
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(unsigned);
  return [bytes, unsigned.toString(16), String(unsigned), String(BigInt.asIntN(64, id))];
}

/** Searches the answers and all that is compressed in them, also for hex and base64. */
export function findMarks(needles: Needles, answers: readonly Buffer[]): Mark[] {
  const texts = answers.flatMap((answer) => [answer, ...inflate(answer)]);
  const isFound = (form: string | Buffer): boolean => texts.some((text) => text.includes(form));
  const found = Object.entries(needles).filter(([, one]) => one.flatMap(encodingsOf).some(isFound));
  return found.map(([mark]) => mark as Mark);
}

function encodingsOf(needle: string | Buffer): (string | Buffer)[] {
  const bytes = Buffer.from(needle);
  const hex = bytes.toString("hex");
  // Base64 encodes three bytes at a time, and the needle may begin at any of them.
  const aligned = [0, 1, 2].map((at) =>
    bytes.subarray(at, bytes.length - ((bytes.length - at) % 3)),
  );
  const base64 = aligned.flatMap((one) => [one.toString("base64"), one.toString("base64url")]);
  return [bytes, hex, hex.toUpperCase(), ...base64];
}

const FORMATS = [
  ["1f8b08", (bytes: Buffer) => gunzipSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH })],
  ["28b52ffd", (bytes: Buffer) => zstdDecompressSync(bytes)],
] as const;

function* inflate(bytes: Buffer): Generator<Buffer> {
  for (const [magic, decompress] of FORMATS) {
    for (let at = 0; (at = bytes.indexOf(magic, at, "hex")) !== -1; at++) {
      try {
        yield decompress(bytes.subarray(at));
      } catch {
        // Other bytes can look like the start of a stream.
      }
    }
  }
}
