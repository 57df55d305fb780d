/** Questions to ports at which something other than a healthy server listens. */
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { adminOf, askAdmin, readAnswer } from "../../src/admin/ask-admin.ts";
import { askServer, askWord } from "../../src/admin/ask-word.ts";
import { parseSrvr } from "../../src/admin/parse-words.ts";

const patient = { timeoutMs: 60_000 };

async function listen(serve: (socket: Socket, request: string) => void) {
  const server = createServer((socket) => {
    socket.on("error", () => undefined).once("data", (data) => serve(socket, String(data)));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
}

test("an endless answer is cut off", async () => {
  const piece = Buffer.alloc(1024 * 1024, "x");
  const address = await listen((socket) => {
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    const sendMore = (error?: Error | null): void => {
      if (!error) socket.write(piece, sendMore);
    };
    sendMore();
  });
  const tooLong = { code: "badAnswer", message: "response too large" };
  expect(await askWord(address, "cons", patient)).toMatchObject(tooLong);
  expect(await askAdmin(address, "monitor", patient)).toMatchObject(tooLong);
});

test("another service, and a server that hangs up, are told apart", async () => {
  const other = await listen((socket) => socket.end("SSH-2.0\r\n"));
  const rude = await listen((socket) => socket.end());
  expect(await askServer(other, patient)).toMatchObject({ code: "badAnswer" });
  expect(await askAdmin(other, "monitor", patient)).toMatchObject({ code: "badAnswer" });
  expect(await askServer(other, { ...patient, tls: {} })).toMatchObject({ code: "tlsFailed" });
  expect(await askServer(rude, patient)).toMatchObject({ code: "closed" });
});

test("large numbers of the admin server keep all their digits", async () => {
  const body = '{"command":"cons","error":null,"id":189865667628433410,"mean":0.5}';
  const address = await listen((socket) => socket.end(`HTTP/1.1 200 OK\r\n\r\n${body}`));
  const answer = await askAdmin(address, "monitor", patient);
  expect(answer).toMatchObject({ value: { id: 189865667628433410n, mean: 0.5 } });
});

test("commands go to the reported admin.commandURL, and a 404 names that key", async () => {
  const address = await listen((socket, request) => {
    const found = 'HTTP/1.1 200 OK\r\n\r\n{"command":"monitor","error":null}';
    socket.end(request.startsWith("GET /zk/monitor ") ? found : "HTTP/1.1 404 Not Found\r\n\r\n");
  });
  const report = parseSrvr(`Mode: leader\nAdmin port: ${address.port} http\nAdmin path: /zk`)!;
  const admin = adminOf({ name: "zk", id: 1, address }, report)!;
  expect(await askAdmin(admin, "monitor", patient)).toMatchObject({ ok: true });
  const message = expect.stringContaining("expected admin.commandURL=/commands");
  expect(await askAdmin(address, "monitor", patient)).toMatchObject({ message });
});

test("an answer that cannot be read names an unsupported release as the cause", () => {
  const messageOf = (suffix: string) => {
    const report = parseSrvr(`Zookeeper version: 3.9.5${suffix}, built on\nMode: leader`)!;
    const answer = readAnswer("traffic", {}, report);
    return answer.ok ? null : answer.message;
  };
  expect(messageOf("-ensemble-0.5.0")).toMatch(
    /runs Ensemble 0\.5\.0, which is older.*upgrade it/u,
  );
  expect(messageOf("-ensemble-10.0.0")).toBe("unexpected response format");
  expect(messageOf("-293c895a")).toBe("unexpected response format");
});
