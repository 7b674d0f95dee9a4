import { type KnownNames, problem } from "../../engine/plan/load/load-names.ts";
import type { ContentProblem, Path } from "../../engine/plan/load/load-problem.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import { type StudyCondition, namesOf, ONLY, settingWith, type StudyInput } from "./study.ts";
import { shippedCpu } from "./model-error.ts";
import { isOfPolicy, valueName } from "./range.ts";
import { pointsOf } from "./sweep.ts";
import { membersAtFirst } from "../../engine/contract/members.ts";
import { regionNames } from "../../engine/plan/scenario/scenario-regions.ts";
import { parseScenario } from "../../engine/plan/load/parse-scenario.ts";
import { isMapping } from "../../engine/plan/scenario/scenario-configuration.ts";

/**
 * Combines the axes of a study, and creates a scenario for every combination. Problems are reported at the
 * part of the study that causes them.
 */
export function composeConditions(
  { name, story, scenario, ...axes }: StudyInput,
  file: string,
  known: KnownNames,
): { conditions: StudyCondition[]; findings: ContentProblem[] } {
  const conditions: StudyCondition[] = [];
  const findings = new Map<string, ContentProblem>();
  const entries = (axis: StudyInput["clusters"]): Entry[] =>
    namesOf(axis).map((entry) => [entry, axis?.[entry]] as const);
  for (const axis of ["settings", "clusters", "networks", "faults", "workloads", "sweeps"] as const) {
    if (axes[axis] !== undefined && Object.keys(axes[axis]).length === 0) {
      findings.set(axis, problem([axis], "expected at least one entry: add one, or remove this field"));
    }
  }
  const shipped = shippedCpu();
  const range = axes.find && !isOfPolicy(axes.find) ? axes.find : undefined;
  const varied = range?.setting.split(".") ?? [];
  const settings = entries(axes.settings).flatMap<{ entry: Entry; setting: string; value?: unknown }>(
    (entry) =>
      range?.values.map((value) => ({
        entry,
        value,
        setting: settingWith(entry[0], valueName(range, value)),
      })) ?? { entry, setting: entry[0] },
  );
  // Build all combinations of one entry from each axis. The last axis varies fastest.
  const combined = entries(axes.clusters)
    .flatMap((cluster) => entries(axes.networks).map((network) => ({ cluster, network })))
    .flatMap((chosen) => entries(axes.faults).map((faults) => ({ ...chosen, faults })))
    .flatMap((chosen) => entries(axes.workloads).map((workload) => ({ ...chosen, workload })))
    .flatMap((chosen) => sweptBy(axes.sweeps).map((swept) => ({ chosen, ...swept })));
  for (const { chosen, parts, layers } of combined) {
    const [cluster, clusterPart] = chosen.cluster;
    const [network, networkPart] = chosen.network;
    const [faults, faultsPart] = chosen.faults;
    const [workload, workloadPart] = chosen.workload;
    const scenarios = new Map<string, Scenario>();
    for (const { entry, setting, value } of settings) {
      const unswept = {
        measure: true,
        // Turn off swarm testing and detours, because omitted faults and forced rare paths would distort a
        // policy's costs.
        swarm: false,
        detours: { share: 0 },
        // Use only the basic monitors. Those that scan the store affect no measured result, and can take most
        // of a run's time.
        monitors: "basic",
        ...set(set(scenario, clusterPart), entry[1]),
        name,
        story,
        ...(networkPart !== undefined && { network: networkPart }),
        ...(faultsPart !== undefined && { faults: faultsPart }),
        ...(workloadPart !== undefined && { workload: merged(scenario["workload"], workloadPart) }),
      };
      const swept = layers.reduce<Fields>((sofar, { changes }) => changed(sofar, changes), unswept);
      const { cpu, ...composed } = withoutUnusedDisks(range ? withValue(swept, varied, value) : swept);
      const parsed = parseWithClients({ ...composed, ...(cpu !== "none" && { cpu }) }, file, known);
      const origins: Origins = { ...chosen, setting: entry };
      for (const finding of parsed.problems) {
        if (range && varied.every((part, index) => part === String(finding.path[index] ?? part))) {
          findings.set(
            "find",
            findings.get("find") ?? problem(["find", range.goal], `with ${setting}: ${finding.message}`),
          );
          continue;
        }
        const layer = layers.findLast(({ changes }) => setsPath(changes, finding.path.slice(0, 2)));
        const path =
          layer === undefined ? pathInStudy(finding.path, origins) : [...layer.path, ...finding.path];
        findings.set(`${path.join("/")} ${finding.message}`, { ...finding, path });
      }
      if (parsed.scenario === undefined) continue;
      // A sampled run has only a fraction of the real load, so its CPU time would mislead.
      const isDefault = cpu !== "none" && !hasCosts(cpu) && parsed.scenario.workload.sample === undefined;
      const { cores } = parsed.scenario.cpu ?? {};
      const costs = isDefault ? { cpu: { ...shipped, ...(cores && { cores }) } } : {};
      scenarios.set(setting, { ...parsed.scenario, ...costs });
    }
    if (scenarios.size === settings.length)
      conditions.push({ cluster, network, faults, workload, ...parts, scenarios });
  }
  return { conditions, findings: [...findings.values()] };
}

/**
 * Parses a scenario. If the default placement would leave a region without clients, all regions get equal
 * shares instead.
 */
function parseWithClients(fields: Fields, file: string, known: KnownNames): ReturnType<typeof parseScenario> {
  const parsed = parseScenario(fields, file, known);
  if (parsed.scenario?.network.regions === undefined || parsed.problems.length > 0) return parsed;
  const { cluster, workload } = parsed.scenario;
  const from = regionNames(parsed.scenario.network.regions);
  const homes = membersAtFirst(parsed.scenario).slice(0, workload.clients);
  const hasClient = (region: string): boolean =>
    homes.some((home) => cluster.zones?.[region]?.includes(home));
  if (workload.from !== undefined || workload.clients === 0 || from.every(hasClient)) return parsed;
  const defaults = { from, clients: Math.max(workload.clients, from.length) };
  return parseScenario({ ...fields, workload: merged(defaults, fields["workload"] ?? {}) }, file, known);
}

/**
 * One point of a sweep: its names, and its changes to the scenario, each with its path in the study's file.
 */
interface Swept {
  readonly parts: Pick<StudyCondition, "sweep" | "point">;
  readonly layers: readonly { readonly path: Path; readonly changes: Fields }[];
}

function sweptBy(sweeps: StudyInput["sweeps"]): Swept[] {
  if (sweeps === undefined) return [{ parts: {}, layers: [] }];
  return Object.entries(sweeps).flatMap(([sweep, input]) =>
    pointsOf(input).map(([point, changes]) => ({
      parts: { sweep, point },
      layers: [
        { path: ["sweeps", sweep, "scenario"], changes: input.scenario },
        { path: ["sweeps", sweep, "points", point], changes },
      ],
    })),
  );
}

/**
 * Applies changes to a scenario. Sections are merged one level deep, so a field such as `workload.mix` is
 * replaced as a whole.
 */
function changed(scenario: Fields, changes: Fields): Fields {
  const sections = Object.entries(changes).map(([name, part]) => [name, mergedSection(scenario, name, part)]);
  return { ...scenario, ...Object.fromEntries(sections) };
}

/** Sets one field of a scenario, at any depth. A number in the path selects an item of a list. */
function withValue(scenario: Fields, path: readonly string[], value: unknown): Fields {
  const put = (part: unknown, [name, ...rest]: readonly string[]): unknown => {
    if (name === undefined) return value;
    if (Array.isArray(part) && Number(name) < part.length)
      return part.with(Number(name), put(part[Number(name)], rest));
    const fields = isMapping(part) ? part : {};
    return { ...fields, [name]: put(fields[name], rest) };
  };
  // A configuration may be the name of a file, so the value is added as a further layer.
  return path[0] === "config" ? changed(scenario, put({}, path) as Fields) : (put(scenario, path) as Fields);
}

/**
 * Turns `disk: kept` into `disk: lost` where `durability: memory` is explicit, so that a study can compare
 * memory with a journal under the same faults. If memory is only the default, the journal was probably
 * forgotten, and that stays an error.
 */
function withoutUnusedDisks(scenario: Fields): Fields {
  const { cluster, faults } = scenario;
  if (!isMapping(cluster) || cluster["durability"] !== "memory" || !Array.isArray(faults)) return scenario;
  const withoutDisk = (fault: unknown): unknown =>
    isMapping(fault) && fault["disk"] === "kept" ? { ...fault, disk: "lost" } : fault;
  return { ...scenario, faults: faults.map(withoutDisk) };
}

type Entry = readonly [name: string, part: unknown];

type Fields = Readonly<Record<string, unknown>>;

/** The fields of a scenario that settings may change, apart from those of `cluster`. */
const BESIDE_CLUSTER: ReadonlySet<unknown> = new Set([
  "config",
  "cache",
  "timing",
  "thresholds",
  "cpu",
  "disk",
  "origin",
  "application",
]);

function set(scenario: Fields, part: unknown): Fields {
  if (part === undefined) return scenario;
  if (!isMapping(part)) return { ...scenario, cluster: part };
  const fields = Object.entries(part);
  const cluster = Object.fromEntries(fields.filter(([name]) => !BESIDE_CLUSTER.has(name)));
  const others = fields.filter(([name]) => BESIDE_CLUSTER.has(name));
  return {
    ...scenario,
    cluster: merged(scenario["cluster"] ?? {}, cluster),
    ...Object.fromEntries(others.map(([name, value]) => [name, mergedSection(scenario, name, value)])),
  };
}

/**
 * Merges one section. A CPU calibration and assumed CPU costs replace each other, and a configuration changes
 * only the settings it names.
 */
function mergedSection(scenario: Fields, name: string, part: unknown): unknown {
  const base = scenario[name];
  if (name === "config" && base !== undefined) return [base, part].flat();
  if (name === "cache" && isMapping(base) && isMapping(part)) return changed(base, part);
  if (name !== "cpu" || !isMapping(base) || !isMapping(part)) return merged(base, part);
  const isOtherKind = hasCosts(part) && "calibration" in base !== "calibration" in part;
  return merged(isOtherKind ? { cores: base["cores"] } : base, part);
}

function hasCosts(cpu: unknown): boolean {
  return isMapping(cpu) && Object.keys(cpu).some((field) => field !== "cores");
}

function merged(base: unknown, part: unknown): unknown {
  return isMapping(base) && isMapping(part) ? { ...base, ...part } : part;
}

type Origins = Readonly<Record<"setting" | "cluster" | "network" | "faults" | "workload", Entry>>;

/**
 * The path in the study's file for a path in a composed scenario. If several parts set the field, the last
 * one counts.
 */
function pathInStudy([field, ...rest]: Path, origins: Origins): Path {
  if (field === undefined) return [];
  const { setting, cluster, network, faults, workload } = origins;
  if (field === "network" && network[0] !== ONLY) return ["networks", network[0], ...rest];
  if (field === "faults" && faults[0] !== ONLY) return ["faults", faults[0], ...rest];
  if (field === "workload" && setsPath(workload[1], rest)) return ["workloads", workload[0], ...rest];
  const place = BESIDE_CLUSTER.has(field) ? [field, ...rest] : rest;
  if (field === "cluster" || BESIDE_CLUSTER.has(field)) {
    if (setsPath(setting[1], place)) return ["settings", setting[0], ...place];
    if (setsPath(cluster[1], place)) return ["clusters", cluster[0], ...place];
  }
  return ["scenario", field, ...rest];
}

/**
 * Whether a part of the study sets the value at a path, either directly or by replacing one of its parents.
 */
function setsPath(part: unknown, [name, ...rest]: Path): boolean {
  if (part === undefined || name === undefined) return part !== undefined;
  if (!isMapping(part)) return true;
  return Object.hasOwn(part, name) && (rest.length === 0 || setsPath(part[name], rest));
}
