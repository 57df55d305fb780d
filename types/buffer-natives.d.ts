/**
 * The string methods of Buffer that take no encoding argument.
 *
 * Node has had them on every Buffer since its first releases, and `toString` and `write` end in
 * them, but `@types/node` leaves them out. Direct calls save the look-up of the encoding, which
 * matters where every request has a path. Both compilations include this file. Offsets and lengths
 * are in bytes. `latin1` is right only for text known to be ASCII.
 */

interface Buffer {
  latin1Slice(start: number, end: number): string;
  utf8Slice(start: number, end: number): string;
  utf8Write(text: string, offset: number, length?: number): number;
}
