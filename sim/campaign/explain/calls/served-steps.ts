import type { Call } from "../../../engine/contract/call.ts";
import type { StoryStep } from "../causal-past.ts";

/**
 * The events of a client name the machine that the plan offers it, but a program may call any other. This replaces it
 * with the one that was called first, or that answered last, and takes from the calls who had heard of the operation.
 */
export function asServed(step: StoryStep, calls: readonly Call[]): StoryStep {
  if (!step.kind.startsWith("client.")) return step;
  const { id } = step.data as { readonly id: string };
  const own = calls.filter(({ operation, isHousekeeping }) => operation === id && !isHousekeeping);
  if (step.kind === "client.call") return { ...step, machine: own[0]?.to ?? null };
  const arrived = own.filter(({ receivedAt }) => receivedAt !== null && receivedAt.event < step.event);
  const answered = arrived.findLast(
    ({ from, fate, endedAt }) =>
      from === own[0]?.from && fate === "answered" && (endedAt?.event ?? Infinity) < step.event,
  );
  const machine = answered?.to ?? null;
  return {
    ...step,
    machine,
    reached: [...new Set(arrived.map(({ to }) => to))].filter((name) => name !== machine).sort(),
  };
}
