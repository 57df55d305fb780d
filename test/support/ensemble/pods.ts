/**
 * Members as the pods of an ensemble run them, without Kubernetes: `ensemble member` processes with
 * blank disks. Each has a folder in place of its ConfigMap. The test plays the operator, so it
 * writes that folder.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { onTestFinished } from "vitest";
import {
  operatorDigest,
  parseEnsemble,
  renderMemberSettings,
} from "../../../src/operator/index.ts";
import { writeAtomically } from "../../../src/system/files/index.ts";
import type { ServerRole } from "../../../src/wire/index.ts";
import { ENTRY_POINT } from "../entry-point.ts";
import type { MemberLayout } from "./member-layout.ts";
import { TestEnsemble } from "./test-ensemble.ts";
import { STABLE_LEADER, withElectionTimeout } from "./timing.ts";

/** The password with which the operator authenticates. */
export const operatorPassword = "operator-sesame";

const description = {
  apiVersion: "ensemble.dev/v1",
  kind: "Ensemble",
  metadata: { name: "demo" },
  spec: { config: withElectionTimeout({ tickTime: 500, ...STABLE_LEADER }) },
};

/** Lays out `count` pods for the current test. Their clients log in as the operator. */
export async function layOutPods(count: number) {
  const pods = await TestEnsemble.layOut(count, undefined, {
    disk: "blank",
    argsOf: (member) => [ENTRY_POINT, "member", "--config", mountOf(member)],
    envOf: (id) => ({ POD_NAME: `demo-${id - 1}` }),
    clientOptions: { auth: [{ scheme: "digest", auth: `operator:${operatorPassword}` }] },
  });
  onTestFinished(() => pods.dispose());
  return { pods, configMap: new ConfigMap(pods) };
}

/** Forms an ensemble of the pods `ids`, and ends the phase of forming. */
export async function form(
  { pods, configMap }: Awaited<ReturnType<typeof layOutPods>>,
  ids: readonly number[],
): Promise<void> {
  const roles = Object.fromEntries(ids.map((id) => [id, "participant"] as const));
  configMap.write(ids, roles, ids);
  await pods.start("ensemble", ids);
  configMap.write(ids, roles);
}

/** The files that the operator gives to the pods. */
class ConfigMap {
  readonly ensemble = parseEnsemble(JSON.stringify(description), "e.json");
  /** Settings that extend or replace those of the ensemble, for members written from now on. */
  settings: Readonly<Record<string, string | undefined>> = {};
  /** The ensemble's identity, for members written from now on. */
  ensembleUid = "5f1f3b9a-0000-4000-8000-000000000001";
  readonly #pods: TestEnsemble;

  constructor(pods: TestEnsemble) {
    this.#pods = pods;
  }

  /**
   * Writes the configuration that members `ids` have mounted: the roles of all members, and the
   * founders while the ensemble forms.
   */
  write(
    ids: readonly number[],
    roles: Record<number, ServerRole>,
    founders?: readonly number[],
  ): void {
    const lines = Object.entries(roles).map(([id, role]) => this.#pods.serverLine(+id, role));
    for (const member of ids.map((id) => this.#pods.member(id))) {
      const folder = mountOf(member);
      mkdirSync(folder, { recursive: true });
      writeAtomically(path.join(folder, "zoo.cfg"), this.#settingsOf(member));
      writeFileSync(path.join(folder, "members"), `${lines.join("\n")}\n`);
      if (founders === undefined) rmSync(path.join(folder, "founders"), { force: true });
      else writeFileSync(path.join(folder, "founders"), founders.join(","));
    }
  }

  /** Writes further files for members `ids`, or removes those that are null. */
  order(ids: readonly number[], files: Readonly<Record<string, string | null>>): void {
    for (const folder of ids.map((id) => mountOf(this.#pods.member(id)))) {
      for (const [name, text] of Object.entries(files)) {
        if (text === null) rmSync(path.join(folder, name), { force: true });
        else writeAtomically(path.join(folder, name), text);
      }
    }
  }

  /** Returns the settings of a real ensemble, with the folders and ports of this machine. */
  #settingsOf({ ports, dataFolder }: MemberLayout): string {
    const { text } = renderMemberSettings(this.ensemble, {
      ensembleUid: this.ensembleUid,
      operatorDigest: operatorDigest(operatorPassword),
    });
    const here: Record<string, string | undefined> = {
      "admin.serverAddress": "127.0.0.1",
      "admin.serverPort": String(ports.admin),
      dataDir: dataFolder,
      "metricsProvider.httpHost": "127.0.0.1",
      "metricsProvider.httpPort": "0",
      quorumListenOnAllIPs: "false",
      ...this.settings,
    };
    const others = text.replaceAll(/^([^=#\n]+)=.*\n/gmu, (line, key: string) => {
      return key in here ? "" : line;
    });
    const lines = Object.entries(here).filter(([, value]) => value !== undefined);
    return `${others}${lines.map(([key, value]) => `${key}=${value}\n`).join("")}`;
  }
}

function mountOf({ folder }: MemberLayout): string {
  return path.join(folder, "config");
}
