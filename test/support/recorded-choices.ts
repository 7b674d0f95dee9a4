import { choiceIdentity } from "../../sim/engine/kernel/choices.ts";
import type { TraceEvent } from "../../sim/engine/kernel/trace-sink.ts";
import type { Plan } from "../../sim/engine/contract/plan.ts";
import { run } from "../../sim/engine/run/run.ts";
import type { System } from "../../sim/engine/contract/system.ts";

/** One random choice that a run made. */
export interface RecordedChoice {
  readonly quantile: number;
  /** The sender and send time of the message that the choice affects, or null if it affects no message. */
  readonly sent: string | null;
}

/**
 * Runs the plan, and returns all of its random choices by identity.
 *
 * @throws if two choices have the same identity, because one of them could then not be overridden separately
 */
export async function recordedChoices(plan: Plan, system: System): Promise<Map<string, RecordedChoice>> {
  const choices = new Map<string, RecordedChoice>();
  let sent: string | null = null;
  await run(plan, {
    system,
    invariants: [],
    trace: {
      // The choices about a message are drawn right after its `net.send` event, so they belong to the latest
      // such event.
      event({ kind, machine, timeUs }: TraceEvent) {
        if (kind === "net.send") sent = `by ${machine} at ${timeUs} us`;
      },
    },
    chooser: (usual) => ({
      quantile(site, cause, ordinal) {
        const identity = choiceIdentity(site, cause, ordinal);
        if (choices.has(identity)) throw new Error(`two choices are called ${identity}`);
        const quantile = usual.quantile(site, cause, ordinal);
        const isOfMessage = site.label.startsWith("net/") && !site.label.endsWith("/reset");
        choices.set(identity, { quantile, sent: isOfMessage ? sent : null });
        return quantile;
      },
    }),
  });
  return choices;
}
