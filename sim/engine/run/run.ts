import { holdGuards, suspendGuards } from "../kernel/guards.ts";
import { NondeterminismError } from "../kernel/tripwire.ts";
import type { Host } from "../contract/host.ts";
import type { RunRecord, Violation } from "../contract/invariant.ts";
import { hasRule, type Plan } from "../contract/plan.ts";
import { afterStartup } from "../../services/machine-file/fit-plan.ts";
import { runsPrograms } from "../contract/program-steps.ts";
import type { System } from "../contract/system.ts";
import { withReferencesResolved } from "../plan/secret-references.ts";
import { givenSecrets, knownSecrets, Secrets, withoutSecretsInError } from "../text/secrets.ts";
import { closeAccounts, collectBehaviour, collectRecord, collectStatistics } from "./collect.ts";
import { judge } from "./judge.ts";
import type { Outcome } from "./outcome.ts";
import { drive, type RunDriver } from "./driver.ts";
import { planDriver } from "./plan-driver.ts";
import { trialDriver } from "../../services/trials/trial-driver.ts";
import { buildSimulation, type Simulation } from "./simulation.ts";
import { takeTurn } from "./turn.ts";
import type { RunOptions } from "./run-options.ts";

/**
 * Runs a plan. The outcome is a pure function of the plan and of the system's code. Only one run at a time is
 * active in a thread.
 *
 * @param driver decides what happens once the machines have started. Default: what the plan says
 * @throws NondeterminismError if the system used real time, randomness, input or output
 * @throws RunawayError if the system schedules work without end
 */
export async function run(
  given: Plan,
  options: RunOptions,
  driver: RunDriver = driverOf(given),
): Promise<Outcome> {
  const earlier = earlierSystemFor(given, options.system);
  if (earlier !== undefined) return run(given, { ...options, system: await earlier }, driver);
  const plan =
    hasRule(given, "await-startup") || hasRule(given, "after-first-start")
      ? await planAsRun(given, options)
      : given;
  return takeTurn(async () => {
    await options.system.prepare?.(plan);
    const letGo = options.system.host === undefined ? holdGuards() : suspendGuards();
    let simulation: Simulation | undefined;
    try {
      const exact = withReferencesResolved(plan, options.system.name);
      return await runAlone((simulation = buildSimulation(exact, options)), options, driver);
    } finally {
      letGo();
      simulation?.host?.close?.();
    }
  }).catch((error: unknown) => {
    throw withoutSecretsInError(error);
  });
}

const driverOf = (plan: Plan): RunDriver => (plan.trials === undefined ? planDriver : trialDriver);

const earlierSystemFor = (plan: Plan, system: System): Promise<System> | undefined =>
  (hasRule(plan, "recorded-time") ? undefined : system.withoutRecordedTime?.()) ??
  (hasRule(plan, "other-addresses") ? undefined : system.withOneAddress?.());

/** The plan that the outcome will have. It differs from the given one if the system starts slowly, or has no first start to leave out. */
export async function planAsRun(
  given: Plan,
  { system, isAborted }: Pick<RunOptions, "system" | "isAborted">,
): Promise<Plan> {
  const earlier = earlierSystemFor(given, system);
  if (earlier !== undefined) return planAsRun(given, { system: await earlier, isAborted });
  if (system.startupMs === undefined) return given;
  const isStopped = isAborted && (() => isAborted(0));
  const skips = hasRule(given, "after-first-start");
  const after = skips ? await system.firstStart?.(given.policy, isStopped) : null;
  const plan =
    skips && !after
      ? { ...given, rules: given.rules?.filter((rule) => rule !== "after-first-start") }
      : given;
  if (!hasRule(plan, "await-startup")) return plan;
  return afterStartup(plan, after?.startupMs ?? (await system.startupMs(plan.policy, isStopped)));
}

/** The secrets of a run of programs. From now on they are also hidden in all output of this thread. */
function secretsOf(host: Host, { history, facts, logs = [], endings, rejections }: RunRecord): Secrets {
  const secrets = host.secrets?.() ?? new Secrets();
  secrets.base = givenSecrets;
  secrets.note([
    history.map(({ input, output, error }) => [input, output, error]),
    facts,
    endings,
    rejections,
  ]);
  try {
    secrets.note(logs.map(({ text }) => text).join("\n"));
  } catch {
    // The logs were too long to be kept.
  }
  for (const value of secrets.values) knownSecrets.add(value);
  return secrets;
}

/** Violations leave the library as data, and they must not depend on what other runs have shown. */
function withoutSecrets(
  violations: readonly Violation[],
  secrets: Secrets | undefined,
): readonly Violation[] {
  if (secrets === undefined) return violations;
  return violations.map((violation) => ({
    ...secrets.hideIn(violation),
    invariant: violation.invariant,
    key: violation.key,
  }));
}

async function runAlone(simulation: Simulation, options: RunOptions, driver: RunDriver): Promise<Outcome> {
  const phases = await drive(simulation, options, driver);
  const { leaks } = simulation.tripwire;
  if (leaks.length > 0) throw new NondeterminismError(leaks);

  const { plan, host } = simulation;
  closeAccounts(simulation);
  const collected = collectRecord(simulation, phases);
  const secrets = host !== undefined && runsPrograms(plan) ? secretsOf(host, collected) : undefined;
  const checkFindings = withoutSecrets(host?.check?.(collected) ?? [], secrets);
  const checked = checkFindings.length === 0 ? collected : { ...collected, checkFindings };
  const record = host?.tested === undefined ? checked : { ...checked, ...host.tested(checked) };
  const coverage = host?.coverage?.();
  const judged = host?.databases === undefined ? record : { ...record, databases: host.databases() };
  return {
    plan,
    record: secrets && record.endings ? { ...record, endings: secrets.hideIn(record.endings) } : record,
    violations: withoutSecrets(judge(judged, options.invariants, simulation.guarantees), secrets),
    statistics: collectStatistics(simulation, record),
    behaviour: collectBehaviour(simulation),
    ...(coverage !== undefined && { coverage }),
    choices: simulation.planChooser.handSet(),
    digest: simulation.kernel.digest(),
  };
}
