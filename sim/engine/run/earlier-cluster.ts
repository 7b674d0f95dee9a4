/**
 * Makes the disks for the fault `foreign-disk` by running the system itself, as another cluster, before the
 * run. So the simulator needs to know nothing about the system's files, or about how it tells clusters apart.
 */
import { membersAtFirst } from "../contract/members.ts";
import type { Plan } from "../contract/plan.ts";
import { createDraw } from "../kernel/draw.ts";
import { WALL_START_MS } from "../world/clocks/machine-clock.ts";
import { type DiskImage, takeImage } from "../world/disks/disk-image.ts";
import { drive } from "./driver.ts";
import type { RunOptions } from "./run-options.ts";
import { runUntil } from "./run-until.ts";
import { buildSimulation } from "./simulation.ts";

const SPARE = "earlier-spare";
const CLIENT = "earlier";
const KEYS_MAX = 4;
/**
 * The time limit for the preliminary run that produces the foreign disks. Its wall clock starts this long
 * before that of the main run.
 */
const LIMIT_MS = 60_000;

export interface ForeignDisk {
  readonly machine: string;
  readonly resizes: number;
  readonly image: DiskImage;
}

type Options = Pick<RunOptions, "system" | "isAborted">;

export async function makeForeignDisks(plan: Plan, options: Options): Promise<ForeignDisk[]> {
  const disks: ForeignDisk[] = [];
  const wanted = plan.faults.flatMap((fault) => (fault.kind === "foreign-disk" ? fault.resizes : []));
  for (const resizes of new Set(wanted)) disks.push(...(await runEarlierCluster(plan, options, resizes)));
  return disks;
}

async function runEarlierCluster(
  plan: Plan,
  { system, isAborted }: Options,
  resizes: number,
): Promise<ForeignDisk[]> {
  const { machines } = plan.cluster;
  const members = membersAtFirst(plan);
  const wallStartMs = (system.wallStartMs ?? WALL_START_MS) - LIMIT_MS;
  const options = { system: { ...system, wallStartMs }, invariants: [], isAborted };
  const simulation = buildSimulation(earlierPlan(plan, resizes), options);
  const { kernel, world, nodes, clients } = simulation;

  async function until(goal: string, isReached: () => boolean): Promise<void> {
    if (await runUntil(kernel, () => kernel.inspect(isReached), LIMIT_MS * 1000)) return;
    throw new RangeError(
      `${plan.scenario}: foreign-disk needs the disk of an earlier cluster, but that cluster did not ${goal} without faults: ` +
        "run the scenario without foreign-disk to see why",
    );
  }

  /**
   * Writes a key in the preliminary run. The value contains the operation's id, so it differs from every
   * value written in the main run.
   */
  async function write(key: string, id: string): Promise<void> {
    const [operation] = system.workload.progress?.(plan, id, createDraw(plan.seed).at(id)) ?? [];
    if (operation === undefined) return;
    let isDone = false;
    const attempt = (name: string) => ({ id: name, client: CLIENT, atMs: 0, key, ...operation });
    clients.insist(attempt, id, members[0] as string, LIMIT_MS * 1000, (isOk) => (isDone = isOk));
    await until("accept a write", () => isDone);
  }

  await drive(simulation, options, async () => {
    await until("start", () => members.every((id) => nodes.get(id)?.hasRecovered?.() ?? nodes.has(id)));
    const keys = [...new Set(plan.operations.map(({ key }) => key))].sort().slice(0, KEYS_MAX);
    for (const [index, key] of keys.entries()) {
      const isFull = kernel.inspect(() => [...nodes.values()].some((node) => node.isFull?.() === true));
      if (!isFull) await write(key, `${CLIENT}#${index + 1}`);
    }
    simulation.operator.start();
    await until("change its members", () => simulation.operator.isDone());
    return {};
  });
  return machines.map((machine) => ({ machine, resizes, image: takeImage(world.disk(machine)) }));
}

/**
 * Returns the plan of the preliminary run that produces the foreign disks: the same machines and settings, on
 * a perfect network. Spare machines join that cluster too, so that they also leave disks behind.
 */
function earlierPlan(plan: Plan, resizes: number): Plan {
  const { format, version, scenario, system, policy, timing, thresholds, parameters, releases } = plan;
  const { zones: _zones, ...cluster } = plan.cluster;
  const { spares: given = [] } = cluster;
  const spares = given.length > 0 ? given : [SPARE];
  const grow = spares.map((spare) => ({ atMs: 0, add: [spare] }));
  const shrink = spares.map((spare) => ({ atMs: 0, drain: [spare] }));
  return {
    format,
    version,
    scenario,
    system,
    policy,
    timing,
    thresholds,
    parameters,
    releases,
    seed: createDraw(plan.seed).at("earlier-cluster").at(resizes).int("seed", 0, 1_000_000_000),
    cluster: { ...cluster, machines: [...membersAtFirst(plan), ...spares], spares },
    network: { latency: { kind: "constant", ms: 1 }, loss: 0, duplicate: 0, reorder: 0 },
    clients: [],
    operations: [],
    deadlineMs: 1000,
    faults: [],
    changes:
      resizes === 0 && given.length > 0
        ? grow
        : Array.from({ length: resizes }).flatMap(() => [...grow, ...shrink]),
    phases: { healMs: LIMIT_MS, settleMs: LIMIT_MS, endMs: LIMIT_MS },
    invariants: [],
    monitors: "basic",
  };
}
