/** A server and two clients for all tests of a file. One client loses replies and sessions. */
import { afterAll } from "vitest";
import { connect } from "../../../src/index.ts";
import { Cable } from "./cable.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { eventually } from "../../support/eventually.ts";

/** Use it with a top-level `await`. */
export async function twoClients() {
  const ensemble = await TestEnsemble.start(1);
  const cable = new Cable();
  const steady = await connect(ensemble.connectString());
  const shaky = await connect(ensemble.connectString(), {
    sessionTimeoutMs: 3000,
    transport: cable,
    // The recipes must resolve lost replies by themselves, as with ZooKeeper's servers.
    exactlyOnce: false,
  });
  afterAll(async () => {
    await Promise.all([steady.close(), shaky.close()]);
    await ensemble.dispose();
  });

  /** Cuts `shaky` off, runs `meanwhile` when its session has ended, and lets it return. */
  const loseSession = async (
    meanwhile: () => Promise<unknown>,
    cutOff: () => unknown = () => cable.pullOut(),
  ): Promise<void> => {
    await shaky.create("/session", "", { mode: "ephemeral" });
    await cutOff();
    await eventually(
      "the session has ended",
      async () => (await steady.exists("/session")) === null,
    );
    await meanwhile();
    cable.plugIn();
    await eventually("a new session", () => shaky.state === "connected");
  };

  /** Runs `work`, during which `shaky` loses the reply to a request that contains `text`. */
  const loseReply = async <T>(
    text: string,
    work: () => Promise<T>,
    meanwhile?: () => Promise<unknown>,
  ): Promise<T> => {
    const lost = cable
      .loseReplyTo(text)
      .then(meanwhile)
      .then(() => cable.plugIn());
    return (await Promise.all([work(), lost]))[0];
  };

  return { steady, shaky, cable, loseSession, loseReply, servers: ensemble.connectString() };
}
