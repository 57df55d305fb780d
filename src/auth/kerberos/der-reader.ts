/**
 * Reads the subset of DER (X.690) that Kerberos uses: nested values with one-byte tags. The input
 * is untrusted, so each tag and length is checked, and only the requested values are parsed.
 */
import { isUtf8 } from "node:buffer";
import { readDer, parseDerTime } from "../../base/index.ts";
import { Tag } from "./der-writer.ts";
import { KerberosError } from "./kerberos-error.ts";

/** No list or record of Kerberos comes near this length. It bounds the work for a message. */
const ITEMS_MAX = 64;

/** One encoded value. Each method throws KerberosError if the value is of another type. */
export class DerValue {
  readonly tag: number;
  /** The value with its tag and length. */
  readonly encoded: Buffer;
  readonly #body: Buffer;

  /** Takes the first value in `bytes`. */
  constructor(bytes: Buffer) {
    ({ tag: this.tag, encoded: this.encoded, body: this.#body } = readDer(bytes, malformed));
  }

  /** Returns the content of a value that must have this tag. */
  body(tag: number): Buffer {
    if (this.tag === tag) return this.#body;
    throw malformed(`the tag 0x${tag.toString(16)}, found 0x${this.tag.toString(16)}`);
  }

  isMessage(type: number): boolean {
    return this.tag === Tag.application + type;
  }

  /** Returns the record inside a message of this type. */
  message(type: number): DerValue {
    return new DerValue(this.body(Tag.application + type));
  }

  items(): DerValue[] {
    const items: DerValue[] = [];
    let rest = this.body(Tag.sequence);
    while (rest.length > 0) {
      if (items.length === ITEMS_MAX) throw malformed(`at most ${ITEMS_MAX} items in a list`);
      const item = new DerValue(rest);
      items.push(item);
      rest = rest.subarray(item.encoded.length);
    }
    return items;
  }

  /** Returns the field of a record with this number, or null when it is absent. */
  optional(number: number): DerValue | null {
    const field = this.items().find(({ tag }) => tag === Tag.field + number);
    return field === undefined ? null : new DerValue(field.#body);
  }

  field(number: number): DerValue {
    const field = this.optional(number);
    if (field === null) throw malformed(`field ${number} of a record`);
    return field;
  }

  integer(): number {
    const body = this.body(Tag.integer);
    if (body.length < 1 || body.length > 5) throw malformed("a 32-bit integer");
    return body.readIntBE(0, body.length);
  }

  /** Returns 32 flags. The flag that RFC 4120 numbers 0 is the highest bit. */
  flags(): number {
    return Buffer.concat([this.body(Tag.bits)], 5).readUInt32BE(1);
  }

  bytes(): Buffer {
    return this.body(Tag.bytes);
  }

  text(): string {
    const body = this.body(Tag.text);
    // Replacement characters would give two principals the same name.
    if (!isUtf8(body)) throw malformed("a name in UTF-8");
    return body.toString("utf8");
  }

  /** Returns milliseconds since 1970 UTC. */
  time(): number {
    const ms = parseDerTime(this.body(Tag.time).toString("latin1"));
    if (Number.isNaN(ms)) throw malformed("a time");
    return ms;
  }
}

function malformed(expected: string): KerberosError {
  return new KerberosError(`a Kerberos message is malformed: expected ${expected}`);
}
