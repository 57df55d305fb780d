import { describe, expect, test } from "vitest";
import { checkSettings } from "../../src/config/checks/check-settings.ts";

describe("checkSettings()", () => {
  test("accepts settings that a member accepts", () => {
    const settings = { tickTime: "100", minSessionTimeout: "90000", maxSessionTimeout: "99000" };
    expect(checkSettings(settings)).toEqual([]);
  });

  test.each([
    { "enforce.auth.enabled": "true", "enforce.auth.schemes": "digest" },
    {
      "DigestAuthenticationProvider.superDigest":
        "super:UTjR2YNvSGxqWjGE+MdlHTuwHUQGS/wxsRGD6H6YsSM=",
      "DigestAuthenticationProvider.digestAlg": "SHA256",
    },
  ])("accepts settings whose meaning depends on each other: %j", (settings) => {
    expect(checkSettings(settings)).toEqual([]);
  });

  test("reports a missing setting", () => {
    expect(checkSettings({ "enforce.auth.enabled": "true" })).toEqual([
      "enforce.auth.schemes: expected the schemes that clients must authenticate with",
    ]);
  });

  test("reports each unknown or bad setting", () => {
    expect(checkSettings({ tickTme: "1", foo: "1", snapCount: "a\nb" })).toEqual([
      "tickTme: unknown setting; did you mean 'tickTime'?",
      "foo: unknown setting",
      "snapCount: expected a whole number of transactions, 2 or more, found 'a b'",
    ]);
  });

  test("refuses unquoted text that YAML has changed", () => {
    const typed = { "zookeeper.ensembleAuthName": "1.10", "superUser.2": "12", tickTime: "2_000" };
    const read = { "zookeeper.ensembleAuthName": "1.1", "superUser.2": "12", tickTime: "2000" };
    expect(checkSettings(read, typed)).toEqual([
      "zookeeper.ensembleAuthName: expected a quoted string: YAML converts it to 1.1",
    ]);
    expect(checkSettings(read)).toEqual([]);
  });

  test("reports settings that contradict each other", () => {
    expect(checkSettings({ maxSessionTimeout: "1000", tickTime: "2000" })).toEqual([
      expect.stringMatching(/^maxSessionTimeout: expected minSessionTimeout \(4000 ms\)/u),
    ]);
  });
});
