/** Writes the children of a schedule that no watch reports. */
import { KubeError, type Manifest } from "../../kube/index.ts";
import { deleteUnwatched, putChild } from "../objects/child-writer.ts";
import { OperatorError } from "../operator-error.ts";
import type { BackupTools } from "./backup-context.ts";

/** Applies each form of a child once. Returns why that has failed; null if it has not. */
export async function syncUnwatched(
  child: Manifest,
  isWanted: boolean,
  uid: string,
  tools: BackupTools,
): Promise<string | null> {
  const key = keyOfUnwatched(child.kind, uid);
  const form = JSON.stringify(isWanted && child);
  if (tools.unwatched.get(key) === form) return null;
  tools.unwatched.delete(key);
  try {
    await (isWanted ? putChild(child, undefined, tools) : deleteUnwatched(child, uid, tools));
    tools.unwatched.set(key, form);
    return null;
  } catch (error) {
    if (!(error instanceof KubeError || error instanceof OperatorError)) throw error;
    return error.message;
  }
}

export function keyOfUnwatched(kind: string, uid: string): string {
  return `${kind} ${uid}`;
}
