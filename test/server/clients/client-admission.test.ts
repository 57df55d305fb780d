/** What the log says about a client that is refused. */
import { expect, test } from "vitest";
import { ClientAdmission } from "../../../src/server/clients/client-admission.ts";
import type { ClientConnection } from "../../../src/server/clients/client-connection.ts";
import { ServerMetrics } from "../../../src/server/metrics/index.ts";

test.each([
  ["this server is not serving", { isServing: false, isReadOnly: false }],
  ["does not accept read-only", { isServing: false, isReadOnly: true }],
  ["restart that client", { isServing: true, isReadOnly: false }],
])("a refusal says '%s', with both zxids", (text, state) => {
  const warnings = [];
  const options = {
    config: { live: { connectionThrottle: { tokens: 0 } } },
    clock: { wallMs: () => 0, monotonicMs: () => 0 },
    metrics: new ServerMetrics(0),
    limitedLog: { warn: (...warning) => warnings.push(warning) },
  };
  const connection = Object.create(null) as ClientConnection;
  const request = { sessionId: 0n, lastZxidSeen: 9n };
  expect(
    new ClientAdmission(options).admits(connection, request, {
      ...state,
      lastZxid: 5n,
    }),
  ).toBe(false);
  expect(warnings).toMatchObject([
    [expect.stringContaining(text), { lastZxidSeen: "0x9", lastZxid: "0x5" }],
  ]);
});

test.each([
  ["counts if the server stays behind", true, 8n, 20],
  ["does not count if the server catches up", true, 9n, undefined],
  ["does not count during an election", false, 8n, undefined],
])("a later zxid %s", (_, isServing, lastProcessedZxid, expected) => {
  let nowMs = 0;
  const options = {
    config: { live: { connectionThrottle: { tokens: 0 } } },
    clock: { wallMs: () => 0, monotonicMs: () => nowMs },
    metrics: new ServerMetrics(0),
    limitedLog: { warn: () => undefined },
  };
  const admission = new ClientAdmission(options);
  for (; nowMs < 2000; nowMs += 100) {
    admission.admits({} as never, { sessionId: 0n, lastZxidSeen: 9n }, { isServing, lastZxid: 5n });
    admission.tick({ isServing, tree: { lastProcessedZxid: 5n } as never });
  }
  nowMs = 3000;
  admission.tick({ isServing: true, tree: { lastProcessedZxid } as never });
  expect(options.metrics.rejections.get("zxid")?.count).toBe(expected);
});
