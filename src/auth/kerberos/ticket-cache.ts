/** Reads the file in which `kinit` leaves a user's tickets (formats 0x0503 and 0x0504). */
import { FileReader } from "./file-reader.ts";
import { KerberosError } from "./kerberos-error.ts";
import { formatPrincipal, grantingService, isSamePrincipal, type Principal } from "./principal.ts";
import type { Ticket } from "./records.ts";

const FORMAT = 0x0504;
/** Java's `kinit` writes this format. It has no header, and has the type of each key twice. */
const OLD_FORMAT = 0x0503;

/**
 * Returns the ticket with which the owner of a cache gets other tickets.
 *
 * @throws KerberosError when the cache is corrupt, or the ticket is missing or has expired.
 */
export function findGrantingTicket(bytes: Buffer, file: string, nowMs: number): Ticket {
  const label = `the ticket cache '${file}'`;
  const reader = new FileReader(bytes, label);
  const format = reader.number(2);
  if (format === FORMAT) reader.counted(2);
  else if (format !== OLD_FORMAT) throw reader.invalid("it to begin with the bytes 05 04 or 05 03");
  const owner = readName(reader);
  const service = grantingService(owner.realm);
  let newest: Ticket | null = null;
  while (reader.remaining > 0) {
    const ticket = readTicket(reader, format);
    if (ticket === null || !isSamePrincipal(ticket.client, owner)) continue;
    if (!isSamePrincipal(ticket.service, service)) continue;
    if (newest === null || ticket.endMs > newest.endMs) newest = ticket;
  }
  if (newest === null) {
    throw new KerberosError(
      `${label} has no AES ticket for ${formatPrincipal(service)}: run kinit`,
    );
  }
  if (newest.endMs <= nowMs) {
    const end = new Date(newest.endMs).toISOString();
    throw new KerberosError(`the ticket in ${label} expired at ${end}: run kinit`);
  }
  return newest;
}

/** Returns null for an entry without an AES key, such as a note of MIT's library. */
function readTicket(reader: FileReader, format: number): Ticket | null {
  const client = readName(reader);
  const service = readName(reader);
  if (format === OLD_FORMAT) reader.take(2);
  const sessionKey = reader.key(4);
  // The times of the login and of the start.
  reader.take(8);
  const endMs = reader.number(4) * 1000;
  // The limit of renewals, and the flags. Addresses and authorization data follow.
  reader.take(9);
  skipList(reader);
  skipList(reader);
  const encoded = reader.counted(4);
  // A second ticket, for logins from user to user.
  reader.counted(4);
  return sessionKey === null ? null : { client, service, encoded, sessionKey, endMs };
}

function readName(reader: FileReader): Principal {
  // The type of the name.
  reader.take(4);
  return reader.principal(4);
}

function skipList(reader: FileReader): void {
  for (let left = reader.number(4); left > 0; left -= 1) {
    reader.take(2);
    reader.counted(4);
  }
}
