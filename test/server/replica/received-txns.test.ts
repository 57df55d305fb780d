/** Tests of receiving transactions from a leader. */
import { expect, test } from "vitest";
import { checkReceivedRun } from "../../../src/server/replica/received-txns.ts";
import { RunWriter } from "../../../src/wire/index.ts";
import { payloadOf } from "../../storage/support/storage-world.ts";

test("an unreadable transaction anywhere in a run is refused with its zxid and the reason", () => {
  const payloads = [payloadOf(1n), payloadOf(2n), payloadOf(3n)];
  const receive = (): void => {
    const writer = new RunWriter();
    for (const payload of payloads) writer.add((out) => out.writeRaw(payload));
    checkReceivedRun(writer.take(3n));
  };
  expect(receive).not.toThrow();
  payloads[1]?.writeInt32BE(77, 28);
  expect(receive).toThrow(/Cannot decode transaction 0x2: .*unknown type 77/u);
});
