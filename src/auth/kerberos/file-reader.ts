/** Reads Kerberos' files, and the big-endian fields of keytabs and ticket caches. */
import {
  readUserBytes,
  readForeignText,
  readFailureReason,
} from "../../system/files/user-files.ts";
import { KerberosError } from "./kerberos-error.ts";
import { KEY_TYPES, Key } from "./key.ts";
import type { Principal } from "./principal.ts";

/**
 * Reads the file that a name stands for. As in MIT's programs, the name may begin with `FILE:`.
 *
 * @param what - the kind of file, for messages.
 * @throws KerberosError
 */
export function readNamedFile(what: string, name: string): Buffer {
  return readNamed(what, name, readUserBytes);
}

/** Like `readNamedFile`, for text. */
export function readNamedText(what: string, name: string): string {
  return readNamed(what, name, readForeignText);
}

function readNamed<Content>(what: string, name: string, read: (file: string) => Content): Content {
  if (/^(?:API|DIR|KCM|KEYRING|MEMORY|MSLSA):/u.test(name)) {
    throw new KerberosError(`expected the ${what} to be a file (FILE:path), found '${name}'`);
  }
  try {
    return read(name.replace(/^(?:WR)?FILE:/iu, ""));
  } catch (cause) {
    const reason = `the ${what} '${name}' cannot be read (${readFailureReason(cause)})`;
    throw new KerberosError(reason, { cause });
  }
}

/** A position in a file. Each method throws KerberosError if the file ends too early. */
export class FileReader {
  readonly #bytes: Buffer;
  readonly #label: string;
  #offset = 0;

  /** @param label - names the file in messages, such as "the keytab 'zk.keytab'". */
  constructor(bytes: Buffer, label: string) {
    this.#bytes = bytes;
    this.#label = label;
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset;
  }

  take(length: number): Buffer {
    if (length > this.remaining) {
      throw this.invalid(`${length} more bytes at byte ${this.#offset}, found ${this.remaining}`);
    }
    this.#offset += length;
    return this.#bytes.subarray(this.#offset - length, this.#offset);
  }

  /** Returns a reader for the next `length` bytes alone, and skips them. */
  section(length: number): FileReader {
    this.take(length);
    const section = new FileReader(this.#bytes.subarray(0, this.#offset), this.#label);
    section.#offset = this.#offset - length;
    return section;
  }

  /** Reads an unsigned integer. */
  number(size: 1 | 2 | 4): number {
    return this.take(size).readUIntBE(0, size);
  }

  /** Reads length-prefixed bytes. */
  counted(lengthSize: 2 | 4): Buffer {
    return this.take(this.number(lengthSize));
  }

  /** Reads the number of parts, the realm and the parts. */
  principal(lengthSize: 2 | 4): Principal {
    const count = this.number(lengthSize);
    const realm = this.counted(lengthSize).toString("utf8");
    const parts: string[] = [];
    while (parts.length < count) parts.push(this.counted(lengthSize).toString("utf8"));
    return { parts, realm };
  }

  /** Reads a key with its type. Returns null when the type is not supported. */
  key(lengthSize: 2 | 4): Key | null {
    const type = this.number(2);
    const bytes = this.counted(lengthSize);
    try {
      return KEY_TYPES.includes(type) ? new Key(type, bytes) : null;
    } catch {
      throw this.invalid(`a key of type ${type} before byte ${this.#offset}`);
    }
  }

  invalid(expected: string): KerberosError {
    return new KerberosError(`${this.#label} is invalid: expected ${expected}`);
  }
}
