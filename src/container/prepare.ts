/**
 * Generates a server's files from a container's environment. Nothing is written until all of them
 * are validated. A configuration file that the user wrote or edited is never overwritten.
 */
import { basename, dirname, join } from "node:path";
import { EnsembleError, errnoOf, hashText } from "../base/index.ts";
import { ConfigError, generalWarning, isSecretSetting } from "../config/index.ts";
import { JAAS_KEY, parseProperties, parseServerConfig, readTextFile } from "../config/index.ts";
import type { ConfigSource, ConfigWarning, ServerConfig } from "../config/index.ts";
import { formatProperty } from "../config/keys/index.ts";
import { LOCK_GUARD_NAME, VERSION_FOLDER, serverOnFolder } from "../storage/index.ts";
import {
  OUTER_FOLDER_MODE,
  PRIVATE_FILE_MODE,
  PUBLIC_FILE_MODE,
  PUBLIC_FOLDER_MODE,
  createFolder,
  pathExists,
  writeAtomically,
} from "../system/files/index.ts";
import { FolderInUseError, lockFolder } from "../system/files/index.ts";
import type { Environment } from "../system/index.ts";
import {
  accountForVariables,
  rejectOtherImages,
  requireRootUser,
  traceWarnings,
} from "./account.ts";
import { checkVolumes, rejectEphemeral } from "./check-volumes.ts";
import { choiceOf, chooseImage, type ChosenImage, type ImageChoice } from "./choose-image.ts";
import { Draft, wrongVariable } from "./draft.ts";
import { checkMissingData } from "./missing-data.ts";
import { findRecovered } from "./recovered.ts";
import { RememberedFiles } from "./remember-files.ts";
import { checkRunningAlone, hasTakenPart } from "./run-alone.ts";
import { formatStartNote, hasStartedAsMember, startNoteFile } from "./start-note.ts";

const HEADER = "# Written by 'ensemble container' at each start, unless it was changed: ";

/** While this file is in `dataDir`, the root of a new ensemble still has to get its ACL. */
export const OPEN_ROOT_NAME = "root-is-open";

interface Purpose {
  readonly prepare?: boolean;
  /** Set for a command that works on a stopped server. */
  readonly changesData?: boolean;
}

export interface Prepared extends Pick<Draft, "logLevel" | "rootUsers"> {
  readonly file: string;
  /** The name of the emulated image. */
  readonly like: string;
  /** Reads the Java flags, at the start and at each reload. @throws ConfigError */
  readonly readSource: () => ConfigSource;
  /** All warnings of the configuration, and one for each variable without effect. */
  readonly warnings: readonly ConfigWarning[];
  /** The files that the variables make. */
  readonly written: readonly string[];
}

/** Makes the configuration for a command that works on a stopped server, and returns its file. */
export async function prepareForCommand(env: Environment, changesData: boolean): Promise<string> {
  const choice = { ...choiceOf(env), changesData };
  const { file } = chooseImage(env, choice);
  if (!pathExists(file)) await prepareContainer(env, choice);
  return file;
}

/** True if the file was generated from variables, so that the next container regenerates it. */
export function isGeneratedFile(file: string): boolean {
  return isUnchanged(readTextFile(file, "properties") ?? "");
}

/** @throws ConfigError, EnsembleError, StorageError or FileError. */
export async function prepareContainer(
  env: Environment,
  choice: ImageChoice & Purpose,
): Promise<Prepared> {
  const chosen = chooseImage(env, choice);
  const { image, file } = chosen;
  const draft = draftOf(chosen, choice);
  const found = readTextFile(file, "properties");
  const ownText = found === null || isUnchanged(found) ? null : found;
  const warnings = accountForVariables(draft, chosen, ownText);
  const text = ownText ?? formatLines(draft);
  const lines = new Map(parseProperties(text, file).map(({ key, value }) => [key, value]));
  const isStart = choice.changesData === undefined;
  const launchFiles = new RememberedFiles();
  const readFlags = (): ReturnType<typeof withFallbacks> =>
    withFallbacks(launchFiles.readLaunch(file, env, isStart), draft, lines, image.title);
  const { source, fallbacks } = readFlags();

  const dataDir = lines.get("dataDir") ?? chosen.dataDir;
  const idFile = join(dataDir, "myid");
  const { logLevel, rootUsers } = draft;
  const like = image.title;
  const readSource = (): ConfigSource => readFlags().source;
  const prepared = { file, like, readSource, warnings, logLevel, rootUsers, written: [] };
  const before = parseProperties(found ?? "", file).findLast(({ key }) => key === "dataDir");
  const busy = [...new Set([dataDir, before?.value ?? dataDir])].find(isInUse);
  // A command reports a running server in its own words.
  if (busy !== undefined && isStart) {
    const problem = `another server is running on '${busy}'`;
    if (choice.prepare !== true) throw new EnsembleError("refused", `Cannot start: ${problem}`);
    // `zkServer.sh restart` comes here before it stops the server.
    warnings.push(generalWarning("launcher", `No files were written: ${problem}`));
    return prepared;
  }
  // An id that an earlier start has written can be corrected until the server has used it.
  const isIdFree = draft.id[1] !== undefined && hasStartedAsMember(dataDir);
  const storedId = isIdFree && !(await hasTakenPart(dataDir)) ? null : readTextFile(idFile);
  const newFiles = new Map<string, string>();
  const jaas = generatedJaasFile(draft, lines);
  if (jaas !== undefined) newFiles.set(jaas, draft.logins.join(""));
  if (storedId === null) newFiles.set(idFile, `${draft.id[1] ?? "1"}\n`);
  if (ownText === null) newFiles.set(file, text);
  const read: typeof readTextFile = (path, kind) =>
    newFiles.get(join(path)) ?? readTextFile(path, kind);
  const parse = (): ServerConfig =>
    parseServerConfig(newFiles.get(file) ?? text, file, read, source);
  const ofVariables = tracing(draft, newFiles, parse);
  const recovered = await applyRecovery(ofVariables, newFiles);
  const config = recovered === null ? ofVariables : parse();
  // The user has not set the image's own defaults, and can do nothing about them.
  const isExpected = ({ key, code }: ConfigWarning): boolean =>
    (key !== null && !lines.has(key) && fallbacks.some((one) => one.key === key)) ||
    (jaas !== undefined && key === JAAS_KEY && code === "zookeeper_differs");
  warnings.push(...traceWarnings(draft, config.warnings).filter((one) => !isExpected(one)));
  warnings.push(...(recovered ?? []), ...checkMember(draft, config, storedId));
  if (isStart) {
    const isAlone = await checkRunningAlone(config, draft);
    warnings.push(...checkVolumes(config, chosen, choice.root));
    warnings.push(...(await checkMissingData(config, chosen, choice)));
    newFiles.set(startNoteFile(dataDir), formatStartNote(isAlone));
  } else if (choice.changesData) {
    rejectEphemeral(config, choice.root);
  }

  if (isStart || storedId === null) createFolder(dataDir, OUTER_FOLDER_MODE);
  const isNew = isStart && storedId === null && !pathExists(join(dataDir, VERSION_FOLDER));
  if (isNew && config.myId === 1n && draft.rootUsers.length > 0) {
    requireRootUser(draft, config);
    write(join(dataDir, OPEN_ROOT_NAME), "", false);
  }
  const hasSecret = [...lines].some(([key, value]) => isSecretSetting(key, value));
  writeChanged(newFiles, (path) => path === jaas || (path === file && hasSecret));
  return { ...prepared, written: [...newFiles.keys()] };
}

/** Returns the configuration that the image's variables describe. */
function draftOf(chosen: ChosenImage, choice: ImageChoice): Draft {
  const draft = new Draft(chosen.variables);
  chosen.image.describe(draft, chosen, choice.root);
  markCommonIgnored(draft);
  if (choice.like === undefined) rejectOtherImages(draft, chosen, choice.root);
  allowOneVoter(draft);
  return draft;
}

/** A custom configuration that does not name the generated file may come with its own. */
function generatedJaasFile(draft: Draft, lines: ReadonlyMap<string, string>): string | undefined {
  const file = draft.lines.get(JAAS_KEY)?.value;
  return draft.logins.length > 0 && lines.get(JAAS_KEY) === file ? file : undefined;
}

/** ZooKeeper refuses observers beside one voter, which is the list after a recovery. */
function allowOneVoter(draft: Draft): void {
  const servers = [...draft.lines].filter(([key]) => key.startsWith("server."));
  const voters = servers.filter(([, { value }]) => !value.includes(":observer"));
  const isSet = typeof draft.lines.get("standaloneEnabled")?.variable === "string";
  if (servers.length > 1 && voters.length === 1 && !isSet) draft.set("standaloneEnabled", "false");
}

/** Changes the files that are about to be written. Returns null if no recovery is in force. */
async function applyRecovery(
  config: ServerConfig,
  newFiles: Map<string, string>,
): Promise<ConfigWarning[] | null> {
  const text = newFiles.get(config.file);
  if (text === undefined) return null;
  const recovered = await findRecovered(config, text.slice(text.indexOf("\n") + 1));
  if (recovered === null) return null;
  for (const [path, content] of recovered.files) newFiles.set(path, content);
  newFiles.set(config.file, withHeader(recovered.text));
  const message =
    "This server was recovered, and is the only voter although its variables name others. To " +
    "add them again, see 'ensemble docs operate/compose#recover'";
  return recovered.overrules ? [generalWarning("launcher", message)] : [];
}

function formatLines({ lines }: Draft): string {
  return withHeader(
    [...lines].map(([key, { value }]) => `${formatProperty(key, value)}\n`).join(""),
  );
}

function withHeader(body: string): string {
  return `${HEADER}${hashText(body)}\n${body}`;
}

function isUnchanged(text: string): boolean {
  const end = text.indexOf("\n");
  return text.slice(0, end) === `${HEADER}${hashText(text.slice(end + 1))}`;
}

function withFallbacks(
  source: ConfigSource,
  { fallbacks }: Draft,
  lines: ReadonlyMap<string, string>,
  title: string,
) {
  const { properties = [] } = source;
  const added = [...fallbacks]
    .filter(([key]) => !lines.has(key))
    .map(([key, value]) => ({ key: `zookeeper.${key}`, value, line: 0, origin: `like ${title}` }))
    .filter(({ key }) => properties.every((one) => one.key !== key));
  return { source: { ...source, properties: [...added, ...properties] }, fallbacks: added };
}

/** Attributes an error in a generated file to the variable that caused it. */
function tracing<T>(draft: Draft, newFiles: ReadonlyMap<string, string>, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof ConfigError) || !newFiles.has(error.file)) throw error;
    const isId = error.file.endsWith("/myid");
    const variable = isId ? draft.id[0] : draft.lines.get(error.key ?? "")?.variable;
    error.message = `${variable ?? "The variables"}: ${error.detail}`;
    throw error;
  }
}

/** Prevents split brain from a duplicate server id. */
function checkMember(draft: Draft, config: ServerConfig, storedId: string | null): ConfigWarning[] {
  const [name, id] = draft.id;
  const idFile = join(config.dataDir, "myid");
  const isStated = [...draft.lines].some(
    ([key, { value }]) => key.startsWith("server.") && value.includes(";"),
  );
  if (isStated && !config.replicated && (config.clientPort ?? config.secureClientPort) === null) {
    throw wrongVariable(
      name,
      "the id of a server line that has a client port",
      String(config.myId),
    );
  }
  if (id === undefined) {
    if (storedId !== null || config.servers.size < 2) return [];
    const other = draft.unused.find(
      ([one, value]) => /_(?:MY|SERVER)_ID$/u.test(one) && value !== "1",
    );
    if (other !== undefined)
      throw wrongVariable(other[0], `${name} instead: the server id would default to 1`);
    return [generalWarning("launcher", `${name} is not set: defaulting to server id 1`)];
  }
  if (/^\d+$/u.test(id.trim()) && BigInt(id) === config.myId) return [];
  if (config.replicated) {
    const expected = `${String(config.myId)}, the id in ${idFile} (is it the right volume?)`;
    throw wrongVariable(name, expected, id);
  }
  return [generalWarning("launcher", `${name}: has no effect: ${idFile} has a different id`)];
}

function writeChanged(
  files: ReadonlyMap<string, string>,
  isSecret: (file: string) => boolean,
): void {
  for (const [file, content] of files) {
    if (readTextFile(file, "properties") !== content) write(file, content, isSecret(file));
  }
}

function write(file: string, content: string, isSecret: boolean): void {
  // Root may write for a server that runs as another user.
  createFolder(dirname(file), PUBLIC_FOLDER_MODE);
  // An owner of -1 stays as it is.
  const access = isSecret ? { mode: PRIVATE_FILE_MODE, uid: -1, gid: -1 } : PUBLIC_FILE_MODE;
  writeAtomically(file, content, access);
}

/** Finds a server that runs already, whose files a second start must leave alone. */
function isInUse(dataDir: string): boolean {
  if (!pathExists(join(dataDir, LOCK_GUARD_NAME))) return false;
  try {
    if (serverOnFolder(dataDir) !== null) return true;
    // A server in another container can only be detected by its lock.
    lockFolder(dataDir, basename(LOCK_GUARD_NAME, ".guard")).release();
    return false;
  } catch (error) {
    if (error instanceof FolderInUseError) return true;
    // The server explains a directory that it cannot write to.
    if (errnoOf(error) === undefined) throw error;
    return false;
  }
}

function markCommonIgnored(draft: Draft): void {
  draft.markIgnored(/^ZOO_LOG_DIR$/u, "the log goes to standard error");
  draft.markIgnored(/^KAFKA_JMX_/u, "this server has no JMX");
  draft.markIgnored(/^BITNAMI_DEBUG$/u, "ZOO_LOG_LEVEL sets the log level");
}
