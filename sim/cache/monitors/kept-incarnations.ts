/**
 * Checks that the promises, votes and incarnation numbers that a write-ahead log reported as durable survive
 * a restart.
 */
import type { IncarnationState } from "../../../src/storage/wal/log-format.ts";
import type { FoundLog } from "../../../src/storage/wal/read-log.ts";
import type { JournalWitness } from "../../../src/storage/simulation-hooks.ts";
import { nodesOf } from "../../../src/base/configuration.ts";
import { compareMaybeVersions } from "../../../src/base/version.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { reporterOf } from "./watching.ts";

interface Kept {
  readonly number: number;
  readonly life: IncarnationState;
}

/** The state that each machine's log has reported as durable. */
const keptIn = sharedInRun(() => new Map<string, Kept>());

export function watchKeptIncarnations(machine: MachineEnv, plan: Plan): JournalWitness {
  const incarnations = keptIn(plan, machine);
  const { number } = machine.disk;
  const report = reporterOf(machine);
  const mayBeDamaged = plan.faults.some(({ kind }) => kind === "bit-rot");

  function keep(incarnationState: IncarnationState): void {
    const before = incarnations.get(machine.id);
    const life = before?.number === number ? newer(before.life, incarnationState) : incarnationState;
    incarnations.set(machine.id, { number, life });
  }

  return {
    watch(log, first) {
      keep(first);
      let incarnationStateNow = (): IncarnationState | null => first;
      return {
        write: (records, done) => log.write(records, done),
        writeVotes: (votes) => log.writeVotes(votes),
        shrink: () => log.shrink?.() ?? true,
        close: () => log.close(),
        follow(owner) {
          incarnationStateNow = owner.life;
          log.follow(owner);
        },
        keepLife(done) {
          const incarnationState = incarnationStateNow() ?? first;
          log.keepLife((end) => {
            if (end === "kept") keep(incarnationState);
            done(end);
          });
        },
      };
    },
    found(log) {
      const kept = incarnations.get(machine.id);
      const lost = !mayBeDamaged && kept?.number === number ? lostOf(kept.life, log) : null;
      if (lost !== null) report(`the journal of ${machine.id} had to keep ${lost}`);
    },
  };
}

/** Returns the newer of two states. The log may report them as durable out of order. */
function newer(before: IncarnationState, after: IncarnationState): IncarnationState {
  const isBefore = before.incarnation > after.incarnation || (before.promised ?? 0) > (after.promised ?? 0);
  return isBefore || epochOf(before) > epochOf(after) ? before : after;
}

const epochOf = ({ membership }: IncarnationState): number => membership?.configuration.epoch ?? 0;

function lostOf(
  kept: IncarnationState,
  { status, life, problem }: Pick<FoundLog, "status" | "life" | "problem">,
): string | null {
  if (status !== "whole" || life === null) return `what it was given, and is ${problem ?? "empty"}`;
  if (life.incarnation < kept.incarnation)
    return `life ${kept.incarnation}, and tells of ${life.incarnation}`;
  const { promised = 0 } = kept;
  if ((life.promised ?? 0) < promised) {
    return `a promise up to ${promised}, and tells of one up to ${life.promised ?? 0}`;
  }
  const forgotten = kept.known.find(({ node, incarnation }) => {
    const found = life.known.find((entry) => entry.node === node);
    // A node may forget the incarnation of a peer that has left the cluster, so that is not a violation.
    const configuration = life.membership?.configuration;
    if (found === undefined && configuration !== undefined && !nodesOf(configuration).includes(node))
      return false;
    return node !== kept.node && (found?.incarnation ?? 0) < incarnation;
  });
  if (forgotten !== undefined)
    return `that ${forgotten.node} is in life ${forgotten.incarnation}, and does not`;
  if (epochOf(life) < epochOf(kept)) return `configuration ${epochOf(kept)}, and has ${epochOf(life)}`;
  const votes = [kept, life].map(({ membership }) => membership?.votes.promised ?? null);
  const hasMoved = epochOf(life) > epochOf(kept);
  if (!hasMoved && compareMaybeVersions(votes[0] ?? null, votes[1] ?? null) > 0) {
    return "a vote on members, and has an earlier one";
  }
  return null;
}
