/** What `adopt` tells its user besides the manifest. */

export interface Finding {
  /**
   * `blocks`: the import cannot succeed. `prepare`: a step before the manifest is applied.
   * `differs`: the new ensemble is unlike the old one.
   */
  readonly kind: "blocks" | "prepare" | "differs";
  /** A reason of the condition `Imported`, a key of `zoo.cfg`, or a field of the spec. */
  readonly about: string;
  readonly message: string;
  readonly cure: string;
}

export function finding(kind: Finding["kind"], about: string, message: string, fix = ""): Finding {
  return { kind, about, message, cure: fix };
}
