/**
 * Removes secrets from the objects of a report. It also remembers each value that it has removed,
 * because a message or a log may quote it.
 */
import { HIDDEN, hideSecrets } from "../../base/index.ts";
import { showEntry } from "../../config/index.ts";
import { SECRET, type KubeObject } from "../../kube/index.ts";
import { RESTORE } from "../backup/resources.ts";

/** Shorter values, such as `true`, appear by chance in every text. */
const QUOTED_LENGTH_MIN = 6;
/** The hash of a password, as in the access lists of audit records. */
const DIGEST = /:(?:[\w+/]{27}|[\w+/]{43})=/gu;
/** Serialised copies of the spec, with its secrets. */
const COPIES = ["kubectl.kubernetes.io/last-applied-configuration", "acceptedSpec"];

export class Redactor {
  readonly #secrets = new Set<string>();

  /** Returns a copy without secrets. Of a Secret, only its name, type and keys remain. */
  object(object: KubeObject): object {
    const { apiVersion, kind, metadata } = object;
    if (kind === SECRET.kind) {
      const { name, namespace, creationTimestamp } = metadata as Record<string, unknown>;
      const keys = Object.keys(object["data"] ?? {});
      const { type } = object as Record<string, unknown>;
      return { apiVersion, kind, metadata: { name, namespace, creationTimestamp }, type, keys };
    }
    // Whoever knows the uid of a running restore can fetch its data.
    if (kind === RESTORE.kind) this.#hide(metadata.uid);
    return this.#walk(object, "") as object;
  }

  /** Hides what all messages hide, digests, and each value that `object()` has removed so far. */
  text(text: string): string {
    const known = [...this.#secrets]
      .sort((a, b) => b.length - a.length)
      .reduce((rest, secret) => rest.replaceAll(secret, HIDDEN), text);
    return hideSecrets(known).replace(DIGEST, `:${HIDDEN}`);
  }

  #walk(value: unknown, field: string): unknown {
    if (Array.isArray(value)) return value.map((item) => this.#walk(item, field));
    if (field === "zoo.cfg" && typeof value === "string") {
      return value.replace(/^([^=\n\r\u2028\u2029]+)=(.*)$/gmu, (_, key: string, text: string) => {
        return `${key}=${this.#setting(key, text)}`;
      });
    }
    if (typeof value !== "object" || value === null) return value;
    const entries = Object.entries(value).filter(([key]) => !COPIES.includes(key));
    return Object.fromEntries(
      entries.map(([key, inner]: [string, unknown]) => {
        // Webhooks inject variables whose names do not reveal whether they are secret.
        if (field === "env" && key === "value") return [key, HIDDEN];
        const isSetting = field === "config" || field === "annotations";
        return [key, isSetting ? this.#setting(key, String(inner)) : this.#walk(inner, key)];
      }),
    );
  }

  #setting(key: string, value: string): string {
    const [, shown] = showEntry({ key, value, line: 0 });
    return shown === HIDDEN ? this.#hide(value) : shown;
  }

  #hide(value: string): string {
    if (value.length < QUOTED_LENGTH_MIN) return HIDDEN;
    this.#secrets.add(value).add(JSON.stringify(value).slice(1, -1));
    return HIDDEN;
  }
}
