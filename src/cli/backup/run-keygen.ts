/** `ensemble backup keygen`: makes the keys of an encrypted archive. */
import { createIdentity, withChecksum } from "../../backup/index.ts";
import type { Output } from "../shared/output/output.ts";

/** The text is the public key alone, so that it can become a file for `--recipient`. */
export async function runKeygen(file: string, output: Output): Promise<void> {
  const publicKey = await createIdentity(file);
  output.result({ file, publicKey, recipient: withChecksum(publicKey) }, ({ recipient }) => [
    recipient,
  ]);
}
