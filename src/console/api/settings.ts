/** The call of the Settings page. */
import { object } from "valibot";
import { returns, type Calls, type UnavailableServers } from "./call.ts";

/** The state of a key on the servers that agree about it. */
export interface SettingValue {
  readonly servers: readonly string[];
  /** Null if the key is not set. A secret is `***`. */
  readonly text: string | null;
  /** Present if a new value waits for a restart. Null stands for the default. */
  readonly next?: string | null;
  /** Such as `/etc/zoo.cfg:9`; empty if unknown. */
  readonly sources: readonly string[];
}

export interface SettingWarning {
  readonly text: string;
  readonly isGrave: boolean;
  readonly servers: readonly string[];
}

export interface Setting {
  readonly key: string;
  readonly section: string;
  readonly doc: string;
  readonly default: string | null;
  readonly unit: string | null;
  /** How a new value takes effect. */
  readonly takes: "reload" | "restart" | "noEffect";
  /** Empty if no server reports the value. */
  readonly values: readonly SettingValue[];
  readonly isChanged: boolean;
  /** Configuration drift. A port, an address or a file drifts only if some servers lack it. */
  readonly differs: boolean;
  readonly warnings: readonly SettingWarning[];
}

export interface SettingsView {
  /** The servers that have answered. */
  readonly servers: readonly string[];
  /** Keys that need attention come first. */
  readonly settings: readonly Setting[];
  /** Warnings that are not about a known key. */
  readonly warnings: readonly SettingWarning[];
  /** The findings of the servers' safety reports. */
  readonly risks: readonly SettingWarning[];
  readonly gaps: readonly UnavailableServers[];
}

export const settingCalls = {
  settings: { needs: "look", input: object({}), result: returns<SettingsView>() },
} satisfies Calls;
