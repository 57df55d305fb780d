/**
 * One request of default-codes.test.ts, since the process does not survive it. argv[2] is the folder
 * where the client is installed, argv[3] the server, and argv[4] the request.
 */
import { createRequire } from "node:module";

type Callback = (error: unknown) => void;
interface Transaction {
  check(path: string): Transaction;
  setData(path: string, data: Buffer): Transaction;
  commit(callback: Callback): void;
}
interface Client {
  connect(): void;
  close(): void;
  getData(path: string, callback: Callback): void;
  setData(path: string, data: Buffer, callback: Callback): void;
  transaction(): Transaction;
}

const [, , folder = "", server = "", request] = process.argv;
const library = createRequire(`${folder}/`)("node-zookeeper-client") as {
  createClient(server: string): Client;
};
const client = library.createClient(server);
const data = Buffer.alloc(100_000);
const report: Callback = (error) => {
  process.stdout.write(`${String(error)}\n`);
  client.close();
};

client.connect();
if (request === "write") client.setData("/small", data, report);
else if (request === "read") client.getData("/throttled", report);
else client.transaction().check("/").setData("/small", data).commit(report);
