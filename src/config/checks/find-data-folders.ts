/**
 * Finds existing data in directories whose names have non-ASCII letters. ZooKeeper reads `zoo.cfg`
 * as Latin-1 and names directories in the encoding of its locale. The directory that it created may
 * therefore have another name than the file shows, and a server that used the name in the file
 * would start empty.
 */
import type { ConfigValues } from "../syntax/config-values.ts";
import type { ConfigWarning } from "../config-warning.ts";

const IN_LATIN1 = "a directory named in UTF-8 (the data is in one named in Latin-1: rename it)";

/**
 * Replaces a `dataDir` or `dataLogDir` without data by the directory that holds the data.
 *
 * @param holdsData - whether a directory holds the data of a server.
 * @throws ConfigError when several possible directories hold data, or one that cannot be opened.
 */
export function findDataFolders(
  values: ConfigValues,
  holdsData: (folder: string, nameEncoding?: "latin1") => boolean,
  warnings: ConfigWarning[],
): void {
  for (const name of ["dataDir", "dataLogDir"] as const) {
    const stated = values.text(name);
    if (stated === null) continue;
    const others = otherNames(stated).filter((folder) => holdsData(folder));
    const [found] = others;
    if (found === undefined) {
      // Java writes such a name under a Latin-1 locale. No string names that directory here.
      const isOutOfReach = !holdsData(stated) && holdsData(stated, "latin1");
      if (isOutOfReach) throw values.error(name, IN_LATIN1);
      continue;
    }
    const list = others.map((folder) => `'${folder}'`).join(" and ");
    if (holdsData(stated)) {
      warnings.push(
        values.warning("data_folder", name, `data from an earlier run is also in ${list}`),
      );
      continue;
    }
    if (others.length > 1) throw values.error(name, `data in one directory, not in ${list}`);
    const property = values.set(name, null);
    if (property !== null) values.set(name, { ...property, value: found });
    warnings.push(
      values.warning("data_folder", name, `the data is in ${list}: using that directory`),
    );
  }
}

/** Returns the other names under which a server may have created `folder`. */
function otherNames(folder: string): string[] {
  const inLatin1 = Buffer.from(folder, "utf8").toString("latin1");
  const names = new Set([
    inLatin1,
    // Without a UTF-8 locale, Java replaces these letters in file names by question marks.
    ...[folder, inLatin1].map((name) => name.replaceAll(/[^ -~]/g, "?")),
    // The first build of 0.1.0 decoded a Latin-1 file like this.
    folder.replaceAll(/[^ -~]/g, "\uFFFD"),
    folder.normalize("NFC"),
    folder.normalize("NFD"),
  ]);
  names.delete(folder);
  return [...names];
}
