/** What a journal has promised to keep must be on the disk at once, and in it when the next incarnation of its node begins. */
import type { IncarnationState } from "../../../src/storage/wal/log-format.ts";
import type { FoundLog } from "../../../src/storage/wal/read-log.ts";
import type { LogOwner } from "../../../src/storage/wal/record-log.ts";
import type { JournalWitness } from "../../../src/storage/simulation-hooks.ts";
import { nodesOf } from "../../../src/base/configuration.ts";
import type { Standing } from "../../../src/base/witness.ts";
import { compareMaybeVersions } from "../../../src/base/version.ts";
import type { Gauge } from "../../engine/contract/accounts.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { unmetered } from "../adapter/work-meter.ts";
import type { SafeJournal } from "./synced-wal.ts";
import { reporterOf } from "./watching.ts";

interface Kept {
  /** Of the disk. */
  readonly number: number;
  readonly life: IncarnationState;
}

/** By machine. */
const keptIn = sharedInRun(() => new Map<string, Kept>());

/** @param standing where the node stands; null if nobody knows */
export function watchKeptIncarnations(
  machine: MachineEnv,
  plan: Plan,
  safe: Pick<SafeJournal, "found" | "life">,
  standing: () => Standing | null = () => null,
): JournalWitness & { readonly leftovers: () => readonly Gauge[] } {
  const incarnations = keptIn(plan, machine);
  const { number } = machine.disk;
  const report = reporterOf(machine);
  const mayBeDamaged = plan.faults.some(({ kind }) => kind === "bit-rot");

  /** What its journal should report the node. */
  let incarnationStateNow = (): IncarnationState | null => null;
  let found: FoundLog | null = null;
  /** What the disk would not take last, though the node had something to keep. */
  let refused: IncarnationState | null = null;

  function keep(incarnationState: IncarnationState): void {
    const before = incarnations.get(machine.id);
    const life = before?.number === number ? newer(before.life, incarnationState) : incarnationState;
    incarnations.set(machine.id, { number, life });
  }

  function requireIn(
    log: Pick<FoundLog, "status" | "life" | "problem">,
    incarnationState: IncarnationState,
  ): void {
    const lost = lostOf(incarnationState, log);
    if (lost !== null) report(`the journal of ${machine.id} had to keep ${lost}`);
  }

  /** What its journal records binds the node from the beginning, even if the journal is damaged. */
  function requireTakenOver(owner: LogOwner): void {
    if (found === null || found.life === null) return;
    const lost = unknownOf(found.life, owner.life()) ?? unvotedOf(found, owner);
    if (lost !== null) report(`${machine.id} has read in its journal ${lost}`);
  }

  function unknownOf(incarnationStateFound: IncarnationState, life: IncarnationState): string | null {
    const { forgotten, promised = 0 } = incarnationStateFound;
    if (life.forgotten < forgotten) {
      return `that versions up to ${forgotten} were forgotten, and knows it up to ${life.forgotten}`;
    }
    const { promisedUpTo = promised } = standing() ?? {};
    if (promisedUpTo < promised) {
      return `a promise up to ${promised}, and heeds one up to ${promisedUpTo}`;
    }
    return lostOf(incarnationStateFound, { status: "whole", life, problem: null });
  }

  /** The disk took something later, or will when it has room. Nodes that have left since need not be in it. */
  function isStillRefused(): boolean {
    if (refused === null) return false;
    const known = new Set(incarnationStateNow()?.known.map(({ node }) => node));
    const incarnationState = { ...refused, known: refused.known.filter(({ node }) => known.has(node)) };
    return lostOf(incarnationState, { status: "whole", life: safe.life(), problem: null }) !== null;
  }

  return {
    watch(log, first) {
      keep(first);
      incarnationStateNow = () => first;
      return {
        write: (records, done) => log.write(records, done),
        writeVotes: (votes) => log.writeVotes(votes),
        shrink: () => log.shrink?.() ?? true,
        close: () => log.close(),
        follow(owner) {
          incarnationStateNow = owner.life;
          unmetered(requireTakenOver)(owner);
          found = null;
          log.follow(owner);
        },
        keepLife(done) {
          const incarnationState = incarnationStateNow() ?? first;
          log.keepLife((end) => {
            if (end === "kept") {
              requireIn({ status: "whole", life: safe.life(), problem: null }, incarnationState);
              keep(incarnationState);
            } else refused = incarnationState;
            done(end);
          });
        },
      };
    },
    found(log) {
      safe.found(log);
      found = log;
      const kept = incarnations.get(machine.id);
      if (!mayBeDamaged && kept?.number === number) requireIn(log, kept.life);
    },
    leftovers() {
      // Whatever went wrong with the disk, it is written again until it is there. Otherwise the next incarnation catches up in vain.
      const isUnreported = incarnationStateNow()?.isWhole === true && safe.life()?.isWhole === false;
      return [
        { name: "journals that do not say that all is there", level: isUnreported ? 1 : 0, max: 0 },
        { name: "journals that lack what a disk had refused", level: isStillRefused() ? 1 : 0, max: 0 },
      ];
    },
  };
}

/** They may be reported in another order than that in which they were true. */
function newer(before: IncarnationState, after: IncarnationState): IncarnationState {
  const isBefore = before.incarnation > after.incarnation || (before.promised ?? 0) > (after.promised ?? 0);
  return isBefore || epochOf(before) > epochOf(after) ? before : after;
}

const epochOf = ({ membership }: IncarnationState): number => membership?.configuration.epoch ?? 0;

/** A node need not catch up if nothing is missing in its journal. Then it knows for what it has voted, or others write that again. */
function unvotedOf({ status, life, votes }: FoundLog, { live, isVote }: LogOwner): string | null {
  if (status !== "whole" || life?.isWhole !== true || votes.size === 0) return null;
  const record = [...live()].find((held) => votes.has(held.key) && isVote?.(held) !== true);
  return record === undefined ? null : `a vote for "${record.key}", and does not know of it`;
}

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
    // Nodes forget a peer that has left the cluster.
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
