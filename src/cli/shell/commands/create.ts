/** `create`: creates a node of any kind. */
import { EnsembleError, findAmbiguousUnit, parseRetention } from "../../../base/index.ts";
import { MultiError, ZkError } from "../../../client/index.ts";
import type { CreateModeName, CreateNode } from "../../../client/index.ts";
import { isAcl, parseAcl } from "../acl-text.ts";
import { explainingSize, fromFileFlag, readData } from "../data-file.ts";
import { missingParents } from "../missing-parents.ts";
import { parseWholeNumber, wordAt, usageError } from "../shell-command.ts";
import type { ShellArguments, ShellCommand } from "../shell-command.ts";
import type { ShellContext } from "../shell-context.ts";

/** How often `-p` tries, while others create or delete the same parents. */
const TRIES_MAX = 10;

export const create: ShellCommand = {
  name: "create",
  flags: [
    { name: "-s", text: "sequential: the servers append a number to the name" },
    { name: "-e", text: "ephemeral: deleted with this session" },
    { name: "-c", text: "container: deleted some time after its last child" },
    { name: "-t", value: "ttl", text: "deleted if unchanged and childless this long: 30s, or ms" },
    {
      name: "-p",
      text: "also create missing parents, with the same ACL; open if that forbids the create",
    },
    fromFileFlag,
  ],
  words: ["path", "[data]", "[acl]"],
  fits: ({ flags, words }) => words.slice(flags.has("--file") ? 1 : 2).every(isAcl),
  run: async (context, args) => {
    const { client, show, remark, isSingle } = context;
    const node = await nodeOf(context, args);
    const { mode = "persistent", acl, ttlMs } = node;
    const options = { mode, ...(acl && { acl }), ...(ttlMs !== undefined && { ttlMs }) };
    const write = args.flags.has("-p")
      ? createWithParents(context, node)
      : client.create(node.path, node.data, options);
    const path = await explainingSize(node.data, write);
    show({ path }, () => [`Created ${path}`]);
    if (isSingle && args.flags.has("-e")) {
      const advice = "an interactive shell or 'ensemble lock' holds one";
      remark(`${path} is ephemeral, so it is deleted now, with this command's session; ${advice}`);
    }
  },
};

async function nodeOf(
  context: ShellContext,
  args: ShellArguments,
): Promise<CreateNode & { readonly data: Buffer | string | null }> {
  const file = args.flags.get("--file");
  const ttlText = args.flags.get("-t");
  if (file !== undefined && args.words.length > 2) throw usageError(create, "use --file or data");
  const aclText = args.words[file === undefined ? 2 : 1];
  const onInvalidAcl = ({ message }: EnsembleError, notice: string): void => {
    const hint = file === undefined ? "data with spaces needs quotes" : "--file gives the data";
    context.tolerate(new EnsembleError("usage", `${message}; ${hint}`), notice);
  };
  const word = wordAt(args, 0);
  const path = context.session.resolve(word);
  // The name of a sequential node may be its number alone.
  const lostSlash = args.flags.has("-s") && word.endsWith("/") && !path.endsWith("/");
  return {
    type: "create",
    path: lostSlash ? `${path}/` : path,
    mode: modeOf(args),
    ...(aclText === undefined ? {} : { acl: parseAcl(aclText, onInvalidAcl) }),
    ...(ttlText === undefined ? {} : { ttlMs: readTtl(ttlText) }),
    data: file === undefined ? (args.words[1] ?? null) : await readData(context, file),
  };
}

/**
 * Creates the node and its parents in one transaction, so that a failure leaves no parents. An open
 * parent would let anybody replace the node, so they get its ACL, unless that forbids this create.
 */
async function createWithParents(context: ShellContext, node: CreateNode): Promise<string> {
  const { client, remark } = context;
  let { acl } = node;
  for (let tries = 1; ; tries++) {
    const parents = node.path.startsWith("/") ? await missingParents(client, node.path) : [];
    const ops = parents.map((path): CreateNode => ({
      type: "create",
      path,
      data: null,
      ...(acl && { acl }),
    }));
    try {
      const result = (await client.multi([...ops, node])).at(-1);
      if (acl !== node.acl && parents.length > 0) {
        const why = "the given one forbids this create below them. Protect them with setAcl";
        remark(`warning: the open ACL was used for the new parents ${parents.join(", ")}: ${why}`);
      }
      return result?.type === "create" ? result.path : node.path;
    } catch (error) {
      if (!(error instanceof MultiError)) throw error;
      const { code, path, failedIndex } = error;
      if (code === "noAuth" && failedIndex > 0 && acl !== undefined) {
        acl = undefined;
        continue;
      }
      const isRace = code === "noNode" || (code === "nodeExists" && failedIndex < ops.length);
      if (!isRace || tries >= TRIES_MAX) throw ZkError.withCode(code, "create", { path });
    }
  }
}

function modeOf({ flags }: ShellArguments): CreateModeName {
  const isSequential = flags.has("-s");
  const others = ["-e", "-c", "-t"].filter((flag) => flags.has(flag));
  if (others.length > 1 || (flags.has("-c") && isSequential)) {
    throw usageError(create, "use only one of -e, -c and -t, and not -s with -c");
  }
  switch (others[0]) {
    case "-e":
      return isSequential ? "ephemeralSequential" : "ephemeral";
    case "-c":
      return "container";
    case "-t":
      return isSequential ? "persistentSequentialWithTtl" : "persistentWithTtl";
    default:
      return isSequential ? "persistentSequential" : "persistent";
  }
}

function readTtl(text: string): number {
  const ambiguity = findAmbiguousUnit("-t", text);
  if (ambiguity !== null) throw new EnsembleError("usage", ambiguity);
  return parseRetention(text) ?? parseWholeNumber(create, "-t", text);
}
