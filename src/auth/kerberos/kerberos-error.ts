/** The only error that this directory throws for bad input, missing files and refusals. */
import { SaslError } from "../sasl/mechanism.ts";

/** A Kerberos login cannot succeed. The message is a reason, worded to follow a colon. */
export class KerberosError extends SaslError {
  override readonly name = "KerberosError";
}
