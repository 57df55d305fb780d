/**
 * The table of all kinds besides `Ensemble`. Their CRDs, their reference and their conditions come
 * from it, and the roles of the chart from the CRDs.
 */
import { BACKUP_KINDS } from "./backup-schemas.ts";
import type { Kind } from "./kind.ts";
import { TENANT_KIND } from "./tenant-schema.ts";

export const KINDS: readonly Kind[] = [...BACKUP_KINDS, TENANT_KIND];
