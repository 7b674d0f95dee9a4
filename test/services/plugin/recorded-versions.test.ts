import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { headLine } from "../../../sim/services/backends/copies.ts";
import { folderOf } from "../../support/folder-of.ts";
import { recordedVersionsOf, versionCommands } from "../../../sim/services/plugin/ci/server-setup.ts";

test.each([
  ["postgres", "PostgreSQL", "17.2", "15+248", 0, /postgresql=17\n$/],
  ["postgres", "PostgreSQL", "15.4", "15+248", 0, /^postgresql\t15\+248\n$/],
  ["redis", "Redis", "7.4.1", "5:7.0.15-1", 0, /^redis-server\t\S+\n$/],
  ["redis", "Redis", "5.0.1", "5:7.0.15-1", 1, /Redis 5 was recorded but could not be installed/],
  ["mysql", "MySQL", "8.4.0", "1:10.11.8-0", 0, /mysql-server=8\n$/],
  ["mysql", "MariaDB", "11.4.0", "1:10.11.8-0", 0, /^$/],
] as const)(
  "a CI job installs the right %s for a recording of %s %s when Debian has %s",
  (kind, product, version, debian, condaCode, output) => {
    const folder = folderOf({ copy: headLine({ kind, server: { product, version } } as never) });
    const versions = recordedVersionsOf(join(folder, "a.sim.ts"), { [kind]: { data: "copy" } } as never);
    const stubs = `curl() { :; }; tar() { :; }; sudo() { echo "$@"; return ${condaCode}; }; dpkg-query() { echo "$2\t${debian}"; }`;
    const script = [stubs, ...versionCommands(versions, "sudo ")].join("\n");
    expect(execFileSync("bash", ["-ec", script], { encoding: "utf8" })).toMatch(output);
  },
);
