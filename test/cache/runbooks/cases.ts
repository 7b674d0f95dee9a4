/** Lists everything that can go wrong once in a runbook, and runs each of these cases. */
import assert from "node:assert/strict";
import { messageOf } from "../../../src/base/errors.ts";
import { policyNamed, policyNames } from "../../../src/policies/index.ts";
import { defined } from "../../support/defined.ts";
import { Operator, type Runbook, RUNBOOKS, SURVIVOR } from "./operator.ts";
import { type Files, type MachineName, NODES, Site, START_MS } from "./site.ts";

/** The other policies cannot form a cluster of servers. */
export const POLICIES = policyNames.filter((name) => defined(policyNamed(name)).hasFixedOwners);

/**
 * The keys are so long that a restore has two batches. The backup runbook gets even longer ones, so that it
 * reads two pages.
 */
function keysOf(runbook: Runbook): string[] {
  const [count, length] = runbook === "backup" ? [20, 16_000] : [16, 5000];
  return Array.from({ length: count }, (_, index) => `k${index} `.padEnd(length, "."));
}

const TTL_MS = 3_600_000;
/** So many keys are deleted before the backup or the loss. */
const DELETED = 2;

export interface Case {
  readonly policy: string;
  readonly runbook: Runbook;
  readonly title: string;
  /** The manual steps, if they differ from the runbook. */
  readonly steps?: readonly string[];
  readonly fault?: { readonly name: string; readonly atStep: number };
}

type Fault = (site: Site, operator: Operator) => void;

const FAULTS: Readonly<Record<string, Fault>> = {
  ...Object.fromEntries(
    NODES.flatMap((node): [string, Fault][] => [
      [`${node} loses power`, (site) => site.cutPower(node)],
      [`${node} is cut off`, (site) => site.isolate(node)],
    ]),
  ),
  "all nodes lose power": (site) => NODES.forEach((node) => site.cutPower(node)),
  "the command's machine loses power": (site) => site.cutPower("admin"),
  "n1 is killed": (site) => site.kill(SURVIVOR),
  "n1 loses power unnoticed": (site, operator) => {
    operator.noticesKills = false;
    site.cutPower(SURVIVOR);
  },
  "the operator starts over": (site, operator) => {
    operator.startsOver = true;
    for (const node of NODES) site.kill(node);
  },
};

/**
 * The folders of a cluster that has stopped. The node n2 stopped earlier than the others, and has missed the
 * latest writes.
 */
type Source = Readonly<Record<MachineName, Files>>;

const sources = new Map<string, Source>();

async function sourceOf(policy: string, keys: readonly string[]): Promise<Source> {
  const id = `${policy} ${keys.length}`;
  const site = new Site(policy, "source", START_MS - 120_000);
  const operator = new Operator(site, "backup");
  const write = async (prefix: string) => {
    const cache = defined(site.cacheOf(SURVIVOR));
    await Promise.all(keys.map((key, index) => cache.set(key, `${prefix} ${index}`, TTL_MS)));
    if (prefix === "new") await Promise.all(keys.slice(0, DELETED).map((key) => cache.delete(key)));
    await site.sleep(2000);
  };
  const source =
    sources.get(id) ??
    (await site.run(async () => {
      await operator.follow(["start n1", "start n2", "start n3", "wait"]);
      await write("old");
      // A chain accepts no writes while one of its nodes is down.
      if (policy !== "chain") await operator.follow(["stop n2", "pause"]);
      await write("new");
      await operator.follow(["backup"]);
      for (const node of NODES) site.kill(node);
      return {
        n1: site.filesOf("n1"),
        n2: site.filesOf("n2"),
        n3: site.filesOf("n3"),
        admin: site.filesOf("admin"),
      };
    }));
  sources.set(id, source);
  return source;
}

/** Brings about the situation in which an operator opens the runbook. */
async function startOldCluster(site: Site, runbook: Runbook): Promise<void> {
  const operator = new Operator(site, runbook);
  if (runbook === "recover") return operator.follow(["start n1", "start n3", "pause"]);
  await operator.follow(["start n1", "start n2", "start n3", "wait"]);
  if (runbook === "backup") return;
  const cache = defined(site.cacheOf(SURVIVOR));
  await Promise.all(
    keysOf(runbook)
      .slice(4, 6)
      .map((key) => cache.set(key, "a mistake", TTL_MS)),
  );
  await Promise.all(
    keysOf(runbook)
      .slice(6, 8)
      .map((key) => cache.delete(key)),
  );
}

/** The machines with the folders of the source cluster, before any node is started. */
export async function stoppedSite(policy: string, runbook: Runbook): Promise<Site> {
  const source = await sourceOf(policy, keysOf(runbook));
  // All cases share the seed, so each of them repeats the run without faults up to its own fault.
  const site = new Site(policy, runbook);
  for (const node of NODES) site.putFiles(node, source[node]);
  if (runbook === "restore") site.putFiles("admin", source.admin);
  // The disk of n3 is lost. The operator believes the same of n2, which is down.
  if (runbook === "recover") site.putFiles("n3", new Map());
  return site;
}

const textOf = (files: Files, name: string): string => {
  const file = files.get(name);
  return file === undefined ? "" : Buffer.from(file.read(0, file.length)).toString("latin1");
};

const identityIn = (files: Files): string | undefined =>
  /cluster \["([^"]+)"/.exec(textOf(files, "log"))?.[1];

/** Watches the two rules of a recovery that the final values do not show. */
function watchRecovery(site: Site, violations: string[]): void {
  const oldIdentity = defined(identityIn(site.filesOf(SURVIVOR)));
  const isImporting = () => site.filesOf(SURVIVOR).has("recovered.snapshot");
  site.onServing = (node) => {
    const [own, survivors] = [identityIn(site.filesOf(node)), identityIn(site.filesOf(SURVIVOR))];
    if (own !== oldIdentity && isImporting()) violations.push(`${node} is ready during the import`);
    const hasLeft = [...site.filesOf(SURVIVOR).keys()].some((name) => name.startsWith("log.before-recovery"));
    if (hasLeft && survivors === oldIdentity) violations.push("the survivor has rejoined the old cluster");
  };
}

export async function requireAllValues(site: Site, runbook: Runbook): Promise<void> {
  const keys = keysOf(runbook);
  const expected = keys.map((_, index) => (index < DELETED ? undefined : `new ${index}`));
  for (const node of NODES) {
    const cache = defined(site.cacheOf(node));
    const values = await Promise.all(keys.map((key) => cache.get(key)));
    assert.deepEqual(values, expected, `${node} has the values ${values.join()}`);
  }
}

interface Outcome {
  readonly steps: readonly string[];
  readonly transcript: readonly string[];
}

/** @throws Error with the operator's transcript, unless every node has all values of the source in the end */
export async function runCase({ policy, runbook, steps: manualSteps, fault }: Case): Promise<Outcome> {
  const site = await stoppedSite(policy, runbook);
  const operator = new Operator(site, runbook);
  const steps: string[] = [];
  const violations: string[] = [];
  try {
    await site.run(async () => {
      // The other runbooks begin by stopping all nodes, so the running cluster matters only if the operator
      // makes a mistake.
      if (runbook === "backup" || manualSteps !== undefined) await startOldCluster(site, runbook);
      if (runbook === "recover") watchRecovery(site, violations);
      site.onStep = (step) => {
        steps.push(`${operator.transcript.at(-1)}, ${step}`);
        if (steps.length - 1 !== fault?.atStep) return;
        operator.transcript.push(`! ${fault.name}`);
        defined(FAULTS[fault.name])(site, operator);
      };
      await operator.follow(manualSteps ?? RUNBOOKS[runbook]);
      site.onStep = () => {};
      assert.ok(steps.length > (fault?.atStep ?? -1), "the fault was not injected");
      // Only a restore can show what a backup is worth.
      if (runbook === "backup") await operator.follow(RUNBOOKS.restore);
      await site.healed;
      await operator.follow(["wait"]);
      // Some policies replicate asynchronously.
      await site.sleep(500);
      await requireAllValues(site, runbook);
      assert.deepEqual(violations, []);
    });
  } catch (error) {
    throw new Error([messageOf(error), ...operator.transcript].join("\n  "), { cause: error });
  }
  return { steps, transcript: operator.transcript };
}

/**
 * Each manual step is skipped once and repeated once. A pause after each start lets the nodes act on the
 * mistake.
 */
export function mistakesOf(policy: string, runbook: Runbook): Case[] {
  const steps: readonly string[] = RUNBOOKS[runbook];
  const mistake = (title: string, changed: readonly string[]): Case => ({
    policy,
    runbook,
    title,
    steps: changed,
  });
  const cases = steps.flatMap((step, index) => [
    // Without these two commands there is nothing to check.
    ...(step === "backup" || step === "restore"
      ? []
      : [mistake(`"${step}" is skipped`, steps.toSpliced(index, 1))]),
    mistake(`"${step}" is repeated`, steps.toSpliced(index, 0, step)),
  ]);
  cases.push(mistake("the whole runbook is repeated", [...steps, ...steps]));
  if (runbook !== "recover") return cases;
  const stopped = steps.slice(0, 4);
  const orders = NODES.flatMap((first) => {
    const others = NODES.filter((node) => node !== first);
    return [others, others.toReversed()].map((rest) => [first, ...rest]);
  });
  for (const order of orders) {
    const starts = [...order.flatMap((node) => [`start ${node}`, "pause"]), "wait"];
    const started = `the nodes start in the order ${order.join(", ")}`;
    cases.push(
      mistake(`n2 keeps its old folder, and ${started}`, [...stopped, "empty n3", ...starts]),
      mistake(`n2 is recovered too, and ${started}`, [...stopped, "recover n2", "empty n3", ...starts]),
    );
  }
  return cases;
}

/** Leaves out the steps at which a fault would do the same as at the next one. */
function isDistinct(step: string, next: string | undefined): boolean {
  if (step.includes("receive the reply")) return next?.includes("admin: send") !== true;
  // A power loss undoes every write to a log, or to its reserve, since the last sync.
  if (/(?:create|write) (?:log|log\.new)$| spare$/.test(step)) return false;
  // Each node is a victim at each sync of n1, which coordinates the import.
  return !/n[23]: sync log/.test(step);
}

function faultsAt(step: string, { policy, runbook }: Omit<Case, "title">): readonly string[] {
  if (step.startsWith("recover")) return ["n1 is killed", "n1 loses power", "n1 loses power unnoticed"];
  const [, machine] = /, (\w+):/.exec(step) ?? [];
  const isCommand = step.startsWith(runbook);
  if (isCommand && /admin: (?:create|write|sync|rename)/.test(step))
    return ["the command's machine loses power"];
  if (!isCommand && runbook !== "recover") return [];
  if (machine === "n2" || machine === "n3") return [`${machine} loses power`];
  // Each node is tried in turn, so one of these cases removes the leader.
  const hasLeader = policy === "multi-paxos" || policy === "async-primary";
  return [
    ...NODES.flatMap((node) => [`${node} loses power`, ...(hasLeader ? [`${node} is cut off`] : [])]),
    "all nodes lose power",
    isCommand ? "the command's machine loses power" : "the operator starts over",
  ];
}

/** Runs the runbook without faults, and lists each fault at each of its steps. */
export async function faultsOf(policy: string, runbook: Runbook): Promise<Case[]> {
  const { steps } = await runCase({ policy, runbook, title: "without faults" });
  const occurrences = new Map<string, number>();
  return steps.flatMap((step, atStep) => {
    const occurrence = (occurrences.get(step) ?? 0) + 1;
    occurrences.set(step, occurrence);
    return (isDistinct(step, steps[atStep + 1]) ? faultsAt(step, { policy, runbook }) : []).map((name) => {
      return { policy, runbook, title: `${name} at "${step}" (${occurrence})`, fault: { name, atStep } };
    });
  });
}

/** Returns the title and transcript of each case that fails. */
export async function failuresOf(cases: readonly Case[]): Promise<string[]> {
  const failures: string[] = [];
  for (const each of cases) {
    await runCase(each).catch((error: unknown) => failures.push(`${each.title}: ${messageOf(error)}`));
    // A run never returns to the event loop, which the test runner needs.
    await new Promise(setImmediate);
  }
  return failures;
}
