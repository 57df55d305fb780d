/**
 * Tests of reading configuration files from the disk, in the encodings in which people save them.
 */
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { loadServerConfig } from "../../src/config/index.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const text = "# für alle\nclientPort=2181\nX509AuthenticationProvider.superUser=CN=Jürgen\n";

function load(zooCfg: Buffer) {
  const file = join(temporaryFolder(), "zoo.cfg");
  writeFileSync(file, zooCfg);
  return loadServerConfig(file);
}

describe("loadServerConfig()", () => {
  test.each([
    ["UTF-8", Buffer.from(`${text}dataDir=/d\n`)],
    ["UTF-8 with a byte-order mark", Buffer.from(`\uFEFF${text}dataDir=/d\n`)],
    ["UTF-16", Buffer.from(`\uFEFF${text}dataDir=/d\n`, "utf16le")],
    ["Latin-1, as ZooKeeper", Buffer.from(`${text}dataDir=/d\n`, "latin1")],
    [
      "UTF-8 with a byte-order mark and a line in Latin-1",
      Buffer.concat([
        Buffer.from(`\uFEFF${text}dataDir=/d\n`),
        Buffer.from("# Zürich\n", "latin1"),
      ]),
    ],
    [
      "Latin-1 with a line in UTF-8",
      Buffer.concat([Buffer.from("# für alle\n", "latin1"), Buffer.from(`${text}dataDir=/d\n`)]),
    ],
  ])("reads %s", (_, bytes) => {
    const { auth, dataDir, clientPort } = load(bytes);
    expect({ clientPort, dataDir }).toEqual({ clientPort: 2181, dataDir: "/d" });
    expect(auth.x509SuperUser).toBe("CN=Jürgen");
  });

  test.each([
    ["ZooKeeper made of a line in UTF-8", "UTF-8", "donnÃ©es"],
    ["ZooKeeper made of it without a UTF-8 locale", "UTF-8", "donn??es"],
    ["ZooKeeper made of a line in Latin-1", "Latin-1", "données"],
    ["ZooKeeper made of that without a UTF-8 locale", "Latin-1", "donn?es"],
    ["Ensemble once made of a line in Latin-1", "Latin-1", "donn\uFFFDes"],
  ])("finds the data in the folder that %s", (_, encoding, name) => {
    const parent = temporaryFolder();
    const line = `dataDir=${parent}/données\nclientPort=2181\n`;
    const zooCfg = Buffer.from(line, encoding === "UTF-8" ? "utf8" : "latin1");
    expect(load(zooCfg).dataDir).toBe(`${parent}/données`);
    mkdirSync(join(parent, name, "version-2"), { recursive: true });
    writeFileSync(join(parent, name, "version-2", "log.1"), "");
    expect(load(zooCfg).dataDir).toBe(join(parent, name));
  });

  test.runIf(process.platform === "linux")("refuses data in a directory named in Latin-1", () => {
    const dataDir = join(temporaryFolder(), "données");
    const inLatin1 = (path: string): Buffer => Buffer.from(path, "latin1");
    const read = () => load(inLatin1(`dataDir=${dataDir}\nclientPort=2181\n`));
    mkdirSync(inLatin1(`${dataDir}/version-2`), { recursive: true });
    expect(read().dataDir).toBe(dataDir);
    writeFileSync(inLatin1(`${dataDir}/version-2/log.1`), "");
    expect(read).toThrow("the data is in one named in Latin-1: rename it");
    renameSync(inLatin1(dataDir), dataDir);
    expect(read().dataDir).toBe(dataDir);
  });

  test("refuses data in several folders, and names them", () => {
    const parent = temporaryFolder();
    for (const name of ["donnÃ©es", "donn??es"]) {
      mkdirSync(join(parent, name, "version-2"), { recursive: true });
      writeFileSync(join(parent, name, "version-2", "log.1"), "");
    }
    const read = () => load(Buffer.from(`dataDir=${parent}/données\nclientPort=2181\n`));
    expect(read).toThrow(`expected data in one directory, not in '${parent}/donnÃ©es' and '`);
  });

  test("refuses an empty dynamic file beside a myid file", () => {
    const dataDir = temporaryFolder();
    writeFileSync(join(dataDir, "myid"), Buffer.from("\uFEFF1\r\n", "utf16le"));
    const dynamic = join(dataDir, "zoo.cfg.dynamic");
    writeFileSync(dynamic, "# none yet\n");
    const text = `dataDir=${dataDir}\nclientPort=2181\ndynamicConfigFile=${dynamic}\n`;
    expect(() => load(Buffer.from(text))).toThrow(`${dynamic}: expected a server.N line for each`);
  });
});
