/** Chooses the rules that a server enforces: those in its tree, wherever there are any. */
import { messageOf, type Logger } from "../../base/index.ts";
import { closedCopies, findCopy, rulesOfFile } from "../../config/index.ts";
import type { Tenancy, TenancyRules, TenantRule } from "../../config/index.ts";
import { stateOfTenant, type DataTree } from "../../tree/index.ts";
import { NO_FILE, decodeRules, findRecord, succeed, withCommonLogins } from "./rules-record.ts";

/** The rules of a server that has never seen a record. */
interface Unrecorded {
  readonly file: Tenancy;
  readonly rules: TenancyRules;
  /** The tenants that may not log in yet. */
  readonly waiting: readonly TenantRule[];
}

export class RulesInForce {
  /** The rules in the tree. Undefined if it has none, or none that can be read. */
  recorded: TenancyRules | undefined;
  /** The last rules before tenants were switched off. The next ones succeed them. */
  dormant: TenancyRules | undefined;
  readonly #logger: Logger;
  #recordedZxid: bigint | undefined;
  /** The last that a quorum has decided; without `rules`, to have no tenants. */
  #decided: { readonly rules: TenancyRules | undefined } | undefined;
  #unrecorded: Unrecorded | undefined;
  #narrowed: { decided: TenancyRules; file: Tenancy; rules: TenancyRules } | undefined;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Returns the same object for as long as nothing changes. */
  choose(tree: DataTree, file: Tenancy | undefined, isReadOnly: boolean): TenancyRules | undefined {
    this.#read(tree);
    if (file === undefined) return this.recorded;
    if (this.#decided === undefined) return this.#beforeRecord(tree, file);
    // If the record is gone, the files restore it. Until then, a stale one must not count.
    const { rules } = this.#decided;
    const isNarrowed = file.isMissing ? rules?.copies !== undefined : isReadOnly;
    return rules && isNarrowed ? this.#narrow(rules, file) : rules;
  }

  #read(tree: DataTree): void {
    const record = findRecord(tree);
    if (record?.mzxid === this.#recordedZxid) return;
    this.#recordedZxid = record?.mzxid;
    this.recorded = this.dormant = undefined;
    // Version 0 awaits the first quorum.
    if (record === undefined || record.version === 0) return;
    try {
      const rules = decodeRules(record.data);
      if (rules?.fileHash === NO_FILE) this.dormant = rules;
      else this.recorded = rules;
      [this.#decided, this.#unrecorded] = [{ rules: this.recorded }, undefined];
      this.#logger.info("Tenants in force", { tenants: this.recorded?.tenants.length ?? 0 });
    } catch (error) {
      this.#logger.error("Cannot read the recorded tenants", { reason: messageOf(error) });
    }
  }

  /**
   * Until a quorum has a file, as in a rolling restart, a server enforces its own. A tenant may log
   * in once it has owned its root: a leader might know nothing of the others.
   */
  #beforeRecord(tree: DataTree, file: Tenancy): TenancyRules {
    const hasRoot = (tenant: TenantRule): boolean => {
      const root = tree.getNode(tenant.path);
      return ["Adopting", "Ready"].includes(stateOfTenant(tenant, root && tree.aclOf(root)));
    };
    const known = this.#unrecorded;
    if (known?.file === file && !known.waiting.some(hasRoot)) return known.rules;
    const admitted = new Set(known?.rules.tenants.map(({ name }) => name));
    for (const { name } of known?.waiting ?? []) admitted.delete(name);
    const all = succeed(known?.rules, rulesOfFile(file), tree);
    const waiting = new Set(all.tenants.filter((one) => !admitted.has(one.name) && !hasRoot(one)));
    const tenants = all.tenants.map((one) => (waiting.has(one) ? withCommonLogins(one) : one));
    this.#unrecorded = { file, rules: { ...all, tenants }, waiting: [...waiting] };
    return this.#unrecorded.rules;
  }

  /**
   * No change of the rules reaches a read-only server, so its file can take logins away. A missing
   * file closes only the copies: the rules may be restored ones, whose move has ended since.
   */
  #narrow(decided: TenancyRules, file: Tenancy): TenancyRules {
    if (this.#narrowed?.decided !== decided || this.#narrowed.file !== file) {
      const own = new Map(rulesOfFile(file).tenants.map((tenant) => [tenant.name, tenant]));
      const closed = closedCopies(decided, rulesOfFile(file));
      const tenants = decided.tenants.map((one) => {
        if (findCopy(closed, one)) return withCommonLogins(one);
        return file.isMissing ? one : withCommonLogins(one, own.get(one.name));
      });
      this.#narrowed = { decided, file, rules: { ...decided, tenants } };
    }
    return this.#narrowed.rules;
  }
}
