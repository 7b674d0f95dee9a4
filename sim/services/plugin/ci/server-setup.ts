/** The packages and commands with which CI and containers install database servers. */
import type { ServerSetup } from "../../../cli/plugin/ci-support.ts";
import { CONDA_PREFIX, type Software, recordedPrefixOf } from "../../backends/installed/software.ts";
import { readCopies } from "../../backends/copies.ts";
import { NEEDS } from "../../backends/needs.ts";
import type { Machine } from "../../machine-file/service-system.ts";

export function serverSetup(
  software: readonly Software[],
  versions: readonly RecordedVersion[] = [],
): ServerSetup {
  const debianPackages = packagesOf(software, "apt-get");
  const others = software.filter((each) => !("apt-get" in each.packages));
  const condaPackages = packagesOf(others, "conda");
  function commands(sudo: string): string[] {
    const apt = ["update", `install --yes ${debianPackages.join(" ")}`].map(
      (each) => `${sudo}apt-get ${each}`,
    );
    const conda = [
      FETCH_MICROMAMBA,
      `${sudo}/tmp/bin/micromamba create --yes --prefix ${CONDA_PREFIX} --channel conda-forge ${condaPackages.join(" ")}`,
    ];
    return [
      ...(debianPackages.length > 0 ? apt : []),
      ...(condaPackages.length > 0 ? conda : []),
      ...versionCommands(versions, sudo),
    ];
  }
  return { debianPackages, condaPackages, commands };
}

function packagesOf(software: readonly Software[], manager: keyof Software["packages"]): string[] {
  return [...new Set(software.flatMap(({ packages }) => packages[manager]?.split(" ") ?? []))];
}

const FETCH_MICROMAMBA =
  "curl -fsSL https://micro.mamba.pm/api/micromamba/linux-64/latest | tar -xj -C /tmp bin/micromamba";

/**
 * The product name of each conda package. Recordings of MariaDB and Valkey match none, and use the default
 * package.
 */
const PRODUCTS = { postgres: "PostgreSQL", mysql: "MySQL", mongodb: "MongoDB", redis: "Redis" };

export interface RecordedVersion {
  readonly kind: keyof typeof PRODUCTS;
  readonly major: number;
}

/** @param machine a machine that runs a locally installed database server */
export function recordedVersionsOf(file: string, machine: Machine): RecordedVersion[] {
  const [[kind, { data }]] = Object.entries(machine) as [[RecordedVersion["kind"], { data?: string }]];
  return readCopies(file, kind, data).flatMap(({ server }) => {
    return server?.product === PRODUCTS[kind] ? { kind, major: Number.parseInt(server.version, 10) } : [];
  });
}

/**
 * Shell commands to run after the default packages are installed. They install the newest recorded major
 * version of each kind of server from conda-forge, if the default differs.
 */
export function versionCommands(versions: readonly RecordedVersion[], sudo: string): string[] {
  const newest = new Map(
    versions.toSorted((a, b) => a.major - b.major).map(({ kind, major }) => [kind, major]),
  );
  return [...newest].flatMap(([kind, major]) => {
    const software: Software = NEEDS[kind].server;
    const { "apt-get": debian, conda } = software.packages;
    const installed =
      debian === undefined
        ? `${CONDA_PREFIX}/bin/${software.programs[0]} --version`
        : `dpkg-query --show ${debian.split(" ")[0]}`;
    return [
      `if ! ${installed} | grep -E '[[:space:]:v]${major}[.+]'; then`,
      `  ${FETCH_MICROMAMBA} &&`,
      `    ${sudo}/tmp/bin/micromamba create --yes --prefix ${recordedPrefixOf(software)} --channel conda-forge ${conda}=${major} ||`,
      `    echo "${PRODUCTS[kind]} ${major} was recorded but could not be installed, so the simulator uses another version"`,
      "fi",
    ];
  });
}
