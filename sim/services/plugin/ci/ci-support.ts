import { basename, dirname } from "node:path";
import { isOfTests } from "../../record/existing-file.ts";
import type { CiSupport } from "../../../cli/plugin/ci-support.ts";
import { type Software, COMPILER } from "../../backends/installed/software.ts";
import { serverSetup, type RecordedVersion, recordedVersionsOf } from "./server-setup.ts";
import { recordedStateOf } from "./recorded-state.ts";
import { installedServerOf, setupStepsOf } from "../../machine-file/installed-servers.ts";
import { readDefinition } from "../../machine-file/service-definition.ts";
import { machinesOf } from "../../machine-file/service-machines.ts";
import { servicesOf } from "../../machine-file/service-shape.ts";
import { hostPath } from "../../nodejs/host/paths.ts";

export const ciSupport: CiSupport = {
  hasRecordedTests: (path) => isOfTests(dirname(path), basename(path)),
  async needsOf(paths) {
    const needs: Needs[] = [];
    for (const path of paths) needs.push(await needsOf(path));
    const software = needs.flatMap((each) => each.software);
    const versions = needs.flatMap((each) => each.versions);
    return {
      programs: needs.flatMap(({ programs }) => programs.map(hostPath)),
      servers: serverSetup(software, versions),
    };
  },
  recordedStateOf,
};

interface Needs {
  readonly programs: readonly string[];
  readonly software: readonly Software[];
  readonly versions: readonly RecordedVersion[];
}

async function needsOf(file: string): Promise<Needs> {
  const services = servicesOf(file, (await readDefinition(file)).module);
  const entries = Object.entries(services.machines);
  const steps = entries.flatMap(([name, machine]) =>
    "postgres" in machine || installedServerOf(file, [name, machine])
      ? setupStepsOf(file, name, machine)
      : [],
  );
  return {
    programs: [...machinesOf(file, services), ...steps].flatMap((each) => each.file ?? []),
    versions: entries.flatMap((entry) =>
      installedServerOf(file, entry) ? recordedVersionsOf(file, entry[1]) : [],
    ),
    software: entries
      .flatMap((entry) => installedServerOf(file, entry) ?? [])
      .flatMap(({ software }) => [software, COMPILER]),
  };
}
