/**
 * Measures the startup time of a system with hand-written operations, by calling them. Only they know its
 * ports and protocols.
 */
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
/**
 * How long replicas get to elect a leader and exchange a few heartbeats, after their first response to a
 * client.
 */
const LEADER_WAIT_MS = 5000;
const STILL_STARTING = /\bECONNREFUSED\b|\b50[23]\b/;

/** Returns functions that measure a variant's startup on first use, with one run per variant. */
export function createStartupTimer(
  services: ServiceSystem,
  deployment: Deployment,
): Required<Pick<ProgramSystem, "startupMs" | "hasLeader" | "infersLeader">> {
  const known = new Map<string, { readyMs: number; hasLeader: boolean }>();
  const infersLeader = services.leader === undefined && calledMachines(deployment).length > 1;
  async function measure(subject: string, isAborted?: () => boolean) {
    const variant = variantOf(deployment, subject);
    const found = known.get(variant) ?? { readyMs: 0, hasLeader: Boolean(services.leader) };
    if (known.has(variant)) return found;
    const onLeader = infersLeader ? () => (found.hasLeader = true) : undefined;
    const onAnswer = (atMs: number): number => (found.readyMs = Math.max(found.readyMs, atMs));
    async function work(client: Client): Promise<void> {
      await callUntilAnswered(client, services, deployment, onAnswer);
      if (infersLeader && !found.hasLeader) await client.sleep(LEADER_WAIT_MS);
    }
    const result = await cachedRuns(deployment, ["startup and leader", variant], async () => {
      const limits = { isAborted, eventsMax: EVENTS_MAX };
      await runWithoutFaults(services, { ...deployment, onLeader }, variant, work, limits);
      if (found.readyMs === 0) noteUnknownInput();
      return found;
    }).catch((error: unknown) => {
      // Rethrow only aborts. The plan's own run will report any other error.
      if (error instanceof AbortedError) throw error;
      if (!(error instanceof RunawayError)) noteUnknownInput();
      return found;
    });
    known.set(variant, result);
    return result;
  }
  return {
    infersLeader,
    startupMs: async (subject, isAborted) => (await measure(subject, isAborted)).readyMs,
    hasLeader: async (subject) => (await measure(subject)).hasLeader,
  };
}

/**
 * Retries all operations, since a health check may pass long before the rest. Gives up on any that fail long
 * after others work.
 */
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
