/**
 * Parses connection strings in the format of ZooKeeper's clients: `host:port,host:port/chroot`. The
 * port defaults to 2181, and an IPv6 address with a port needs brackets. The path at the end, the
 * chroot, is prepended to every path of the client.
 */
import { pathProblem } from "../../wire/index.ts";
import { checkArgument, is } from "../arguments.ts";
import { ZkError } from "../zk-error.ts";

/** The host and port of a server. */
export interface ServerAddress {
  /** A name or an IP address, IPv6 without brackets. */
  readonly host: string;
  readonly port: number;
}

/** A parsed connection string. */
export interface ConnectString {
  /** At least one, in the order given. */
  readonly servers: readonly ServerAddress[];
  /** "" when there is none; otherwise a valid path other than "/". */
  readonly chroot: string;
}

/** The client port of a server that is given without a port. */
const DEFAULT_CLIENT_PORT = 2181;

const isConnectString = is.where(
  "a string such as 'host1:2181,host2:2181'",
  (value) => typeof value === "string",
);

/** @throws ZkError `badArguments`, which names the part that is wrong. */
export function parseConnectString(text: string): ConnectString {
  checkArgument("connect", "connectString", text, isConnectString);
  const slash = text.indexOf("/");
  const hosts = slash < 0 ? text : text.slice(0, slash);
  const path = slash < 0 ? "/" : text.slice(slash);
  const problem = pathProblem(path);
  if (problem !== undefined) {
    throw malformed(text, `path '${path}': ${problem}`);
  }
  const servers = hosts.split(",").map((part) => parseServer(part.trim(), text));
  return { servers, chroot: path === "/" ? "" : path };
}

const bracketed = /^\[(?<host>[0-9A-Fa-f.]*:[0-9A-Fa-f:.]*(?:%\w+)?)\](?::(?<port>.*))?$/u;
const plain = /^(?<host>[^:[\]\s]+)(?::(?<port>[^:]*))?$/u;
/** An IPv6 address without brackets and port: eight groups, or fewer around "::". */
const bareIpv6 = /^(?<host>(?:[0-9A-Fa-f.]+:){7}[0-9A-Fa-f.]+|(?=.*::)[0-9A-Fa-f:.]+(?:%\w+)?)$/u;

function parseServer(part: string, text: string): ServerAddress {
  const groups = (bracketed.exec(part) ?? plain.exec(part) ?? bareIpv6.exec(part))?.groups;
  const host = groups?.["host"];
  if (host === undefined) {
    throw malformed(text, `server '${part}': expected 'host', 'host:port' or '[ipv6]:port'`);
  }
  const portText = groups?.["port"];
  const port = portText === undefined ? DEFAULT_CLIENT_PORT : Number(portText);
  if (!/^\d*$/.test(portText ?? "") || port < 1 || port > 65535) {
    throw malformed(text, `server '${part}': expected a port from 1 to 65535`);
  }
  return { host, port };
}

function malformed(text: string, reason: string): ZkError {
  return new ZkError("badArguments", `Cannot parse connection string '${text}': ${reason}`);
}
