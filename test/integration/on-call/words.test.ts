/** What four-letter words tell to collectors and to the doctor. */
import { expect, test } from "vitest";
import { askFourLetterWord } from "../../support/clients/four-letter-word.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { ENTRY_POINT } from "../../support/entry-point.ts";
import { connect } from "../../support/strict-client.ts";
import { startLeader } from "../support/in-process-server.ts";

test.each(["impl.DefaultMetricsProvider", "prometheus.PrometheusMetricsProvider"])(
  "no name in mntr has a blank with %s",
  async (provider) => {
    const metrics = `metricsProvider.className=org.apache.zookeeper.metrics.${provider}`;
    const port = await startLeader(
      `4lw.commands.whitelist=*\n${metrics}\nmetricsProvider.httpHost=127.0.0.1\nmetricsProvider.httpPort=0`,
    );
    await using client = await connect(`127.0.0.1:${port}`);
    await client.create("/two words");
    const names = (await askFourLetterWord("127.0.0.1", port, "mntr")).match(/^[^\t]+(?=\t)/gmu);
    expect(names?.join()).toContain("two_20_words");
    expect(names?.join()).not.toContain(" ");
  },
);

test.each([
  [27_000, /Kafka .* requests a session timeout of 27 s, but gets 20 s/u],
  [20_000, /^0 errors, 0 warnings; 1 check passed/mu],
])("the doctor knows that a client has asked for %d ms", async (sessionTimeoutMs, expected) => {
  const address = `127.0.0.1:${await startLeader("4lw.commands.whitelist=*")}`;
  await using client = await connect(address, { sessionTimeoutMs });
  for (const path of [
    "/brokers/ids",
    "/brokers/topics",
    "/isr_change_notification",
    "/config",
    "/admin",
    "/cluster",
    "/controller_epoch",
  ])
    await client.ensurePath(path);
  await client.create("/brokers/ids/1", "", { mode: "ephemeral" });
  const words = [ENTRY_POINT, "doctor", "-s", address, "--only", "systems"];
  const { stdout } = await runCommand(process.execPath, words, { allowFailure: true });
  expect(stdout).toMatch(expected);
});
