/** Bytes that are not text, with the message for a file named `f`. */
const invalid = (line: number): string =>
  `f:${line}: expected text in UTF-8, not another encoding or an incomplete character: save it as UTF-8`;
const nulls = (line: number): string => `f:${line}: expected text in UTF-8, not null bytes`;
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le");

export const NOT_TEXT: [name: string, bytes: Buffer, message: string][] = [
  ["Latin-1", Buffer.from("a\nb\r\nname=Zürich\n", "latin1"), invalid(3)],
  ["Latin-1 after UTF-8", Buffer.from([...Buffer.from("值\n值\n"), 0xfc, 0x0a]), invalid(3)],
  ["a single invalid byte", Buffer.from([0xff]), invalid(1)],
  ["a character cut off at the end", Buffer.from([0x0a, 0xef, 0xbf]), invalid(2)],
  ["half a character of UTF-16", utf16("\uFEFFa\nb").subarray(0, -1), invalid(2)],
  ["an unpaired surrogate", utf16("\uFEFFa\n\uD83Db\n"), invalid(2)],
  ["an unpaired surrogate, big-endian", utf16("\uFEFFa\n\uDE00b\n").swap16(), invalid(2)],
  ["UTF-16 without a mark", utf16("name=Zürich\n"), nulls(1)],
  ["UTF-32", Buffer.from([0xff, 0xfe, 0, 0, 0x41, 0, 0, 0]), nulls(1)],
  ["what a crash leaves", Buffer.from("a\nb\0\0\0"), nulls(2)],
];
