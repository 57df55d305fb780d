/** The files of variables that systemd reads for a service, and that a shell may read too. */
import { basename, dirname } from "node:path";
import { describe, expect, test } from "vitest";
import { ConfigError, readLaunch, type Variables } from "../../src/config/index.ts";

const FILE = "/etc/zookeeper/conf/zoo.cfg";
const DEFAULTS = "/etc/default/zookeeper";
const USER = "-Dzookeeper.superUser=me";
const ROOT_ONLY = "only root can read this file";

function read(files: Variables, env: Variables = {}, isCheck = false) {
  const readFile = (file: string): string | null => {
    if (files[file] === ROOT_ONLY) throw new ConfigError({ file, expected: "access" });
    return files[file] ?? null;
  };
  const listFolder = (folder: string): string[] =>
    Object.keys(files).flatMap((file) => (dirname(file) === folder ? basename(file) : []));
  return readLaunch(FILE, env, [], { readFile, listFolder, isServer: true, isCheck });
}

describe.each([DEFAULTS, "/etc/zookeeper/conf/environment"])("%s", (file) => {
  test.each([
    [`SERVER_JVMFLAGS=-Xmx1g -Xms1g ${USER}`, "me"],
    [`# It's a comment\r\nJVMFLAGS = ${USER}\r\n; JVMFLAGS=`, "me"],
    [`EXTRA_ARGS=-name zookeeper -loggc ${USER}`, "me"],
    [`JVMFLAGS=-Xmx1g ${USER}'"$A\x60\\\\`, `me'"$A\x60\\`],
    [`A=1; JVMFLAGS=${USER}$A # for a shell`, "me1"],
  ])("applies with %j", (text, value) => {
    expect(read({ [file]: text }).properties).toMatchObject([{ value }]);
  });

  test.each([`export JVMFLAGS=-Xmx1g ${USER}`, `JVMFLAGS="-Xmx1g ${USER}`])(
    "is refused with %j, which loses flags in a shell and in systemd",
    (text) => {
      expect(() => read({ [file]: text })).toThrow(`${file}:`);
    },
  );

  test.each([
    `JVMFLAGS="${USER}"\nJVMFLAGS="$JVMFLAGS -Xss1m"`,
    `JVMFLAGS="${USER}"\nJVMFLAGS="-Xss1m \${JVMFLAGS}"`,
    'JVMFLAGS="$(cat secure.flags)"',
    "JVMFLAGS=`cat secure.flags`",
    "JVMFLAGS=-Dzookeeper.superUser=$(whoami)",
    "JVMFLAGS=-Dzookeeper.superUser=`whoami`",
    "NAME=me\nJVMFLAGS=-Dzookeeper.superUser=$NAME",
  ])("is refused at a line for systemd beside %j, which needs a shell", (text) => {
    const files = { [file]: `GC_OPTS=-Xmx1g -Xms1g\n${text}` };
    expect(() => read(files)).toThrow(`${file}:1: expected NAME="VALUE"`);
  });
});

describe("A file that only root can read", () => {
  const LINE = `EnvironmentFile=-${DEFAULTS}`;
  const UNIT = "/etc/systemd/system/zk@zookeeper.service";
  const VENDOR = "/usr/lib/systemd/system/zk@.service";
  const inService = (units: Variables) => {
    const cgroup = "0::/system.slice/system-zk.slice/zk@zookeeper.service\n";
    const files = { ...units, [DEFAULTS]: ROOT_ONLY, "/proc/self/cgroup": cgroup };
    return read(files, { INVOCATION_ID: "1", JVMFLAGS: USER });
  };

  test.each([
    { [UNIT]: `[Service]\n${LINE}\n` },
    { [VENDOR]: "EnvironmentFile=/etc/default/%i" },
    { [VENDOR]: "EnvironmentFile=", [`${UNIT}.d/10-flags.conf`]: LINE },
  ])("is not needed if the service's unit names it: %j", (units) => {
    expect(inService(units)).toMatchObject({ properties: [{ value: "me" }], warnings: [] });
  });

  test.each([
    { [UNIT]: `#${LINE}` },
    { "/etc/systemd/system/zookeeper.service": LINE },
    { [VENDOR]: LINE, [UNIT]: "[Service]" },
    { [UNIT]: LINE, [`${UNIT}.d/override.conf`]: "EnvironmentFile=" },
    { [`${UNIT}.d/override.conf.old`]: LINE },
  ])("stops a service that does not get its variables: %j", (units) => {
    expect(() => inService(units)).toThrow(`${DEFAULTS}: expected access`);
  });

  test("fails a check only if it would stop ensemble.service", () => {
    const files = { [DEFAULTS]: ROOT_ONLY, "/etc/default/ensemble": ROOT_ONLY };
    expect(() => read(files, {}, true)).toThrow(`${DEFAULTS}: expected access`);
    const withUnit = { ...files, "/etc/systemd/system/ensemble.service": LINE };
    expect(read(withUnit, {}, true).warnings?.map(({ message }) => message)).toEqual(
      ["/etc/default/ensemble", DEFAULTS].map(
        (file) => `${file}: expected access: this file was not checked; repeat the check as root`,
      ),
    );
    expect(() => read(withUnit)).toThrow("expected access");
  });
});
