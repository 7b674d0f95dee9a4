/**
 * Runs services as real processes on this computer, each with the network of the machine that it represents.
 */
import { existsSync } from "node:fs";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import type { Programs } from "../../engine/contract/programs.ts";
import { CACHE_VARIABLE } from "../../engine/files/disk-cache-settings.ts";
import { builtModule } from "../../engine/files/package-files.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import type { InstalledServer } from "../backends/installed/installed-server.ts";
import { findProgram } from "../backends/installed/software.ts";
import { calledMachines, type Deployment, variantOf } from "./deployment.ts";
import { addressingOf, foldersOf, identityOf, loadSettingsOf, textsOf } from "./service-machines.ts";
import type { Environment } from "./service-system.ts";
import { resolve } from "../nodejs/host/paths.ts";
import { parseNodeOptions } from "../nodejs/program/node-options.ts";

/** @param servers the installed database servers that the machines need */
export function createServicePrograms(
  { file, machines, variants, backends, realProblem }: Deployment,
  servers: readonly InstalledServer[],
): Programs {
  const asked = calledMachines({ machines });
  const groups = [...groupBy(machines, ({ service }) => service)];
  return {
    groups: Object.fromEntries(groups.map(([service, own]) => [service, own.map(({ name }) => name)])),
    clientMachine: CLIENTS,
    isTerminated: true,
    problem() {
      if (realProblem !== undefined) return `${file}: ${realProblem}`;
      if (servers.some(({ replication }) => replication !== undefined))
        return `${file}: failover works only in simulated runs: leave out replica`;
      if (machines.some(({ settings }) => addressingOf(settings) !== undefined))
        return `${file}: forward and expose work only in simulated runs: set the addresses in env`;
      if (machines.some(({ settings }) => (settings.before ?? []).length > 0))
        return `${file}: the option before works only in simulated runs: run these programs yourself, or in the setup of the database`;
      if (machines.some(({ settings }) => (settings.setup ?? []).length > 0))
        return `${file}: the setup of a program works only in simulated runs: run these programs yourself`;
      if (machines.some(({ settings }) => settings.files !== undefined))
        return `${file}: the option files works only in simulated runs`;
      if (machines.some(({ settings }) => settings.start !== undefined))
        return `${file}: the option start works only in simulated runs: call that function in the program`;
      const problem = [...backends.values()].find((each) => each.realProblem)?.realProblem;
      if (problem !== undefined) return `${file}: ${problem}`;
      const folder = machines
        .flatMap(({ settings }) => foldersOf(file, settings))
        .find((each) => !existsSync(each));
      if (folder !== undefined)
        return `${file}: folders are made only on simulated machines: create ${folder}`;
      try {
        for (const { software } of servers) findProgram(software);
        return null;
      } catch (error) {
        return `${file}: ${(error as Error).message}`;
      }
    },
    start({ machine, link }, { policy }) {
      const { file: program = null, settings = {} } = machines.find(({ name }) => name === machine) ?? {};
      const isBackend = program === null && machine !== CLIENTS;
      const snapshot = backends.get(machine)?.snapshot?.();
      const { args = [], env = {} } = settings;
      const chosenFolder = process.env[CACHE_VARIABLE];
      const variant = variants[variantOf({ file }, policy)];
      const { NODE_OPTIONS, ...variables }: Environment = {
        ...identityOf(machine, machines),
        ...env,
        ...(machine !== CLIENTS && variant?.env),
      };
      return {
        command: process.execPath,
        args: [
          "--enable-source-maps",
          `--unhandled-rejections=${parseNodeOptions(NODE_OPTIONS?.toString(), [], () => {}).unhandledRejections}`,
          fileURLToPath(builtModule("program")),
          program ?? resolve(file),
          ...args,
        ],
        env: {
          ...textsOf(variables),
          // Pass NODE_OPTIONS this way so that the loader applies them only after the process's network has
          // been set up.
          CACHE_SIM_LOADING: JSON.stringify({
            settings: loadSettingsOf(file, settings),
            env: { NODE_OPTIONS },
          }),
          ...(chosenFolder !== undefined && { [CACHE_VARIABLE]: chosenFolder }),
          CACHE_SIM_LINK: link.address,
          ...(machine === CLIENTS && { CACHE_SIM_CLIENTS: "1" }),
          ...(isBackend && { CACHE_SIM_BACKEND: machine }),
          ...(snapshot !== undefined && { CACHE_SIM_SNAPSHOT: snapshot }),
        },
        listens: {},
      };
    },
    isReady({ machine, link: { ports, isListening, isStarted } }) {
      const { port = null } = machines.find(({ name }) => name === machine) ?? {};
      if (port !== null) return Promise.resolve(ports.has(port));
      return Promise.resolve(isListening || (isStarted && !asked.includes(machine)));
    },
    clients: ({ link }) => Promise.resolve((request, machine) => link.perform(request, machine)),
  };
}
