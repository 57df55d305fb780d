/**
 * Rotates the password of a tenant or of the superuser. A new one is stored with the previous one,
 * then loaded by the members, then published. The overlap starts only after that, so an
 * interruption locks nobody out.
 */
import * as v from "valibot";

export function loginSchema(password: v.GenericSchema<string>) {
  return v.object({
    /** The uid of the object that asks for it. A later claim does not inherit the passwords. */
    uid: v.string(),
    generation: v.number(),
    password,
    previousPassword: v.optional(password),
    /** When `password` was found published; only during an overlap. */
    overlapFromMs: v.optional(v.pipe(v.number(), v.minValue(0), v.maxValue(2 ** 45))),
  });
}

export type Login = Readonly<v.InferOutput<ReturnType<typeof loginSchema>>>;

export interface RotationRequest extends Pick<Login, "uid" | "generation"> {
  readonly overlapSeconds: number;
  /** The password that a rotation would introduce; undefined if there is none. */
  readonly password: string | undefined;
  readonly isWanted: (login: Login) => boolean;
}

/** Returns when the previous password expires; null if no overlap has started. */
export function findOverlapEndMs({ overlapFromMs }: Login, overlapSeconds: number): number | null {
  return overlapFromMs === undefined ? null : overlapFromMs + overlapSeconds * 1000;
}

/** Whether the login has a new password that has not been found published. */
export function isUnpublished({ previousPassword, overlapFromMs }: Login): boolean {
  return previousPassword !== undefined && overlapFromMs === undefined;
}

/** Returns the login after the next step, which must be stored before members get it. */
export function advanceLogin(
  known: Login,
  { uid, generation, password, overlapSeconds, isWanted }: RotationRequest,
  published: string | undefined,
  nowMs: number,
): Login {
  if (isUnpublished(known))
    return published === known.password ? { ...known, overlapFromMs: nowMs } : known;
  // Members take two passwords, so another rotation waits for the end of this one.
  if (nowMs < (findOverlapEndMs(known, overlapSeconds) ?? -Infinity)) return known;
  if (password !== undefined && isWanted(known))
    return { uid, generation, password, previousPassword: known.password };
  // After a revert, the next increase must rotate again.
  const lower = Math.min(known.generation, generation);
  return { uid: known.uid, generation: lower, password: known.password };
}
