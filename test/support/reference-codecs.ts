/** The server's side of two client codecs. The server itself works on the bytes in place. */
import { OpCode, writeMultiHeader, writeStat } from "../../src/wire/index.ts";
import type { JuteReader, JuteWriter, MultiResult } from "../../src/wire/index.ts";

/** Writes the reply body of a multi, successful or failed. */
export function writeMultiResponse(writer: JuteWriter, results: readonly MultiResult[]): void {
  for (const result of results) {
    const err = result.type === OpCode.error ? result.err : 0;
    writeMultiHeader(writer, result.type, false, err);
    if (result.type === OpCode.create || result.type === OpCode.create2) {
      writer.writeString(result.path);
    }
    if (result.type === OpCode.create2 || result.type === OpCode.setData) {
      writeStat(writer, result.stat);
    }
    if (result.type === OpCode.error) writer.writeInt(result.err);
  }
  writeMultiHeader(writer, -1, true, -1);
}

export function readReadRequest(reader: JuteReader): { path: string; watch: boolean } {
  return { path: reader.readString() ?? "", watch: reader.readBool() };
}
