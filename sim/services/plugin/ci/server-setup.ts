/** The packages and commands with which CI and containers install database servers. */
import type { ServerSetup } from "../../../cli/plugin/ci-support.ts";
import { CONDA_PREFIX, type Software } from "../../backends/installed/software.ts";
import { FETCH_MICROMAMBA, type RecordedVersion, versionCommands } from "./recorded-versions.ts";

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
