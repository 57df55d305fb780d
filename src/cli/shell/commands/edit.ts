/**
 * `edit`: changes a node's data in the user's editor. It writes only if nobody else has changed the
 * node meanwhile. If it cannot write, the file with the user's text stays.
 */
import { isUtf8 } from "node:buffer";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { EnsembleError, decodeText, markedEncoding } from "../../../base/index.ts";
import { ZkError, type EnsembleClient } from "../../../client/index.ts";
import { FileError, PRIVATE_FILE_MODE, readUserBytes } from "../../../system/files/index.ts";
import { stdioWith } from "../../../system/watchdog/index.ts";
import { TXN_BYTES_MAX, baseName, type Stat } from "../../../wire/index.ts";
import { explainingSize } from "../data-file.ts";
import { runProgram } from "../run-program.ts";
import { wordAt, type ShellCommand } from "../shell-command.ts";
import type { ShellContext } from "../shell-context.ts";

export const edit: ShellCommand = {
  name: "edit",
  words: ["path"],
  isStrict: true,
  run: async (context, args) => {
    const { client, session, show, remark, deps } = context;
    const path = session.resolve(wordAt(args, 0), "/");
    if (context.isScript) throw refusal(path, "a script has no editor; 'set --file' writes a file");
    const { data, stat } = await client.getData(path);
    const old = data ?? Buffer.alloc(0);
    if (!isUtf8(old)) throw refusal(path, "it is not text; 'get --file' and 'set --file' copy it");
    const parent = deps.env["TMPDIR"] || "/tmp";
    const folder = await mkdtemp(join(parent, "ensemble-edit-")).catch((error: unknown) => {
      throw FileError.from(error, "create a directory in", parent);
    });
    // The name lets the editor choose a syntax.
    const file = join(
      folder,
      baseName(path)
        .replaceAll(/[^\w.-]/gu, "_")
        .slice(-100) || "root",
    );
    let isKept = false;
    try {
      await writeFile(file, old, { mode: PRIVATE_FILE_MODE });
      const problem = await runEditor(context, file);
      const saved = readUserBytes(file, TXN_BYTES_MAX);
      isKept = !saved.equals(old);
      const edited = withoutAdditions(saved, old, file);
      const changed = !edited.equals(old);
      isKept = changed;
      if (problem !== null) throw refusal(path, problem);
      const written = changed ? await write(client, path, edited, stat) : stat;
      isKept = false;
      show({ path, changed, stat: written }, () => [
        changed ? `Saved ${path} as version ${written.version}` : `${path} is unchanged`,
      ]);
    } finally {
      if (isKept) remark(`Your text is kept; to write it anyway: set --file ${file} ${path}`);
      else await rm(folder, { recursive: true, force: true });
    }
  },
};

/** Returns null, or the reason why the editor failed. */
async function runEditor(
  { deps: { env, descriptors = [] }, user }: ShellContext,
  file: string,
): Promise<string | null> {
  const editor = env["VISUAL"] || env["EDITOR"] || "vi";
  // The variable may have flags, as in "code --wait".
  const run = (): Promise<string | null> =>
    runProgram(["/bin/sh", "-c", `${editor} "$1"`, "sh", file], {
      env,
      stdio: stdioWith(descriptors),
    });
  const end = await (user === undefined ? run() : user.lend(run));
  return end && `the editor '${editor}' ${end}; set $VISUAL or $EDITOR to use another`;
}

/** Strips a trailing newline or byte order mark that the editor added. @throws TextError */
function withoutAdditions(saved: Buffer, old: Buffer, file: string): Buffer {
  const isMarkAdded = markedEncoding(old) === undefined && markedEncoding(saved) !== undefined;
  const edited = isMarkAdded ? Buffer.from(decodeText(saved, file)) : saved;
  const lineFeed = 0x0a;
  return edited.at(-1) === lineFeed && old.at(-1) !== lineFeed ? edited.subarray(0, -1) : edited;
}

async function write(client: EnsembleClient, path: string, data: Buffer, old: Stat): Promise<Stat> {
  await client.sync(path);
  // A node that was deleted and created again may have the same version.
  const isUnchanged = (await client.exists(path))?.mzxid === old.mzxid;
  if (isUnchanged) return explainingSize(data, client.setData(path, data, old.version));
  const reason = "it was modified or deleted concurrently";
  throw ZkError.because("badVersion", "save", { path, reason });
}

function refusal(path: string, reason: string): EnsembleError {
  return new EnsembleError("refused", `Cannot edit '${path}': ${reason}`);
}
