/** Connects service testing to the simulator. Every campaign loads this file, so it imports little. */
import { withFilesOfPlan } from "../../engine/registry/with-files.ts";
import { takeTurn } from "../../engine/run/turn.ts";
import { knownSecrets } from "../../engine/text/secrets.ts";
import type { SimulateSystemOptions } from "../script/system-sim.ts";
import { machineFileLoader } from "./machine-file-loader.ts";
import type { DiagnoseTask } from "./run/diagnose-task.ts";
import type { PrepareTask } from "./run/prepare-task.ts";
import type { Plugin } from "../../cli/plugin/interface.ts";
import { serviceFlags } from "./run/service-flags.ts";
import { isTrialScenario } from "../../campaign/trials/trials.ts";
import { trialCountsOf } from "../../campaign/trials/trial-tally.ts";

export const servicePlugin: Plugin = {
  loader: machineFileLoader,
  async setUpScript(registry, options, caller) {
    // Import only while no simulation is running. A simulation replaces Node's globals, and the imported
    // modules would keep references to the replacements.
    const { setUpSystemScript } = await takeTurn(() => import("../script/system-setup.ts"));
    return setUpSystemScript(registry, options as SimulateSystemOptions, caller);
  },

  runFlagsProblem: (flags) =>
    flags.real && serviceFlags(flags).changed
      ? "--changed is for simulated runs: leave out --real"
      : undefined,
  loadSystem: async (request) => (await import("./run/prepare-searches.ts")).loadSystem(request),
  usualSets: async (...system) => (await import("./run/prepare-searches.ts")).usualSets(...system),
  async selectSearches(request, loaded) {
    const isNeeded =
      loaded.registry.systems.some(({ machines, trials }) => machines ?? trials) ||
      request.words.some(isTrialScenario) ||
      serviceFlags(request.flags).changed === true;
    return isNeeded ? (await import("./run/prepare-searches.ts")).selectSearches(request, loaded) : undefined;
  },
  runBatch: async (...batch) => (await import("../search/run-pairs.ts")).runPairs(...batch),
  async performTask(task: PrepareTask | DiagnoseTask, registry) {
    if (task.kind === "prepare") return (await import("./run/prepare-task.ts")).prepare(task, registry);
    return (await import("./run/diagnose-task.ts")).diagnose(
      task,
      await withFilesOfPlan(registry, task.plan),
    );
  },
  async reportDetails({ rows }) {
    if (!rows.some(({ tally }) => tally.tested ?? trialCountsOf(tally))) return undefined;
    return (await import("../report/details.ts")).serviceDetails;
  },

  drawTrial: async (...seed) => (await import("./draw-trial.ts")).drawTrial(...seed),
  verifyTrials: async (runs) => (await import("../trials/verify-trials.ts")).verifyTrials(runs),
  async storyOf(plan, { invariant: name, summary }, registry) {
    const task = {
      kind: "diagnose",
      plan,
      name,
      summary,
      shrinkMs: 0,
      pageCommand: null,
      isStrict: false,
    } as const;
    return (await (await import("./run/diagnose-task.ts")).diagnose(task, registry))?.story;
  },
  stepsOf: async (story) => (await import("../explain/described-calls.ts")).explanationSteps(story),
  loadCiSupport: async () => (await import("./ci/ci-support.ts")).ciSupport,
  async forgetProjects() {
    // Unload the systems too, because a system only registers its secrets when it is loaded.
    if (knownSecrets.isUsed) (await import("../machine-file/bind-services.ts")).forgetSystems();
    (await import("../machine-file/given-secrets.ts")).forgetFileSecrets();
    (await import("../nodejs/files/inputs.ts")).forgetInputs();
  },
};
