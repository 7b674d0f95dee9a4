/** Measures the startup time of a system with hand-written operations, by calling them. Only they know its ports and protocols. */
import { createDraw } from "../../engine/kernel/draw.ts";
import { AbortedError, RunawayError } from "../../engine/kernel/kernel.ts";
import { noteUnknownInput } from "../nodejs/files/inputs.ts";
import type { Client } from "../workloads/generated-workload.ts";
import { RESTART_MS, waitUntil } from "../workloads/listening.ts";
import { calledMachines, type Deployment, variantOf } from "./deployment.ts";
import { answerOf, answerOfError, unknownOutcome } from "./service-answer.ts";
import type { ServiceOperation, ServiceSystem } from "./service-system.ts";
import { runWithoutFaults } from "./without-faults.ts";
import { cachedRuns } from "./cached-runs.ts";
import type { ProgramSystem } from "./fit-plan.ts";

/** When the first request is sent. Most systems are ready by then, which ends the measurement. */
const FIRST_ATTEMPT_MS = 500;
const PAUSE_MS = 1000;
const TIMEOUT_MS = 5000;
/** Limits the cost of measuring a system that stays busy and never responds. */
const EVENTS_MAX = 200_000;
const STILL_STARTING = /\bECONNREFUSED\b|\b50[23]\b/;

/** Returns a function that measures a variant's startup time on first use, with one run per variant. */
export function createStartupTimer(
  services: ServiceSystem,
  deployment: Deployment,
): NonNullable<ProgramSystem["startupMs"]> {
  const known = new Map<string, number>();
  return async (subject, isAborted) => {
    const variant = variantOf(deployment, subject);
    if (known.has(variant)) return known.get(variant) as number;
    let latestMs = 0;
    const work = (client: Client) =>
      callUntilAnswered(client, services, deployment, (atMs) => (latestMs = Math.max(latestMs, atMs)));
    const readyMs = await cachedRuns(deployment, ["startup", variant], async () => {
      await runWithoutFaults(services, deployment, variant, work, {
        isAborted,
        eventsMax: EVENTS_MAX,
      });
      if (latestMs === 0) noteUnknownInput();
      return latestMs;
    }).catch((error: unknown) => {
      // Rethrow only aborts. The plan's own run will report any other error.
      if (error instanceof AbortedError) throw error;
      if (!(error instanceof RunawayError)) noteUnknownInput();
      return latestMs;
    });
    known.set(variant, readyMs);
    return readyMs;
  };
}

/** Retries all operations, since a health check may pass long before the rest. Gives up on any that fail long after others work. */
async function callUntilAnswered(
  client: Client,
  { audit }: ServiceSystem,
  deployment: Deployment,
  onAnswer: (calledAtMs: number) => void,
): Promise<void> {
  const asked = calledMachines(deployment);
  let [count, hasAnswer] = [0, false];

  async function errorOf(operation: ServiceOperation, machine: string): Promise<string | null> {
    const id = `startup#${++count}`;
    const call = async () => {
      const input = operation.input?.(createDraw(id), id) ?? null;
      return answerOf(await operation.run({ input, key: "k1", machine, signal: client.timeout(TIMEOUT_MS) }));
    };
    const late = client.sleep(TIMEOUT_MS).then(() => unknownOutcome("no answer"));
    return (await Promise.race([call().catch(answerOfError), late])).error;
  }

  async function isSettled(operation: ServiceOperation, waitedMs: number): Promise<boolean> {
    const atMs = Math.ceil(client.nowMs());
    const errors = await Promise.all(asked.map((name) => errorOf(operation, name)));
    if (!errors.includes(null))
      return hasAnswer && waitedMs >= RESTART_MS && !errors.some((error) => STILL_STARTING.test(error ?? ""));
    onAnswer(atMs);
    return (hasAnswer = true);
  }

  await client.sleep(FIRST_ATTEMPT_MS);
  await Promise.all(
    Object.entries(client.declared as ServiceSystem["operations"])
      .filter(([f, { weight }]) => weight !== 0 || f === audit)
      .map(([, operation]) => waitUntil(client, (ms) => isSettled(operation, ms), { pauseMs: PAUSE_MS })),
  );
}
