/** Checks the steps of one key against the specification, and explains a violation. */
import { inTimeOrder } from "../../engine/check/certificate.ts";
import type { Counterexample } from "../../engine/check/counterexample.ts";
import { counted, named, placed, quoted } from "../../engine/check/wording.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import type { KeyCommand } from "../../engine/contract/key-command.ts";
import { time } from "../../engine/text/time-text.ts";
import { foundBy, possibleWrites } from "./commands.ts";
import type { Step } from "./key-state.ts";
import { contextOf } from "./key-steps.ts";
import { isRead, searchOrder } from "./search-order.ts";
import { countWhile } from "../../engine/kernel/collections.ts";

const EFFORT = { base: 1_000_000, perStep: 200 };
const SHOWN_MAX = 12;

/** The evidence reported when the search runs out of effort without a verdict. */
export const UNDECIDED = {
  isUndecided: true,
  blindSpot:
    "the operations on one key have too many possible orders. Write distinct values, or spread concurrent calls over more keys",
} as const;

export type KeyVerdict = Counterexample | "legal" | "undecided";

export function checkKey(run: RunRecord, key: string, steps: readonly Step[]): KeyVerdict {
  const context = contextOf(run, key, steps);
  const search = (part: readonly Step[]) =>
    searchOrder(part, context, EFFORT.base + EFFORT.perStep * part.length);
  const verdict = search(steps);
  return verdict === "illegal" ? explain(key, steps, (part) => search(part) === "illegal") : verdict;
}

type IsIllegal = (steps: readonly Step[]) => boolean;

function explain(key: string, steps: readonly Step[], isIllegal: IsIllegal): Counterexample {
  const { wrong, prefix } = shortestPrefix(steps, isIllegal);
  const found = foundBy(wrong.command);
  const source = prefix.findLast(
    ({ command }) =>
      typeof found === "string" && possibleWrites(command).some(({ value }) => value === found),
  );
  const needed = withoutNeedlessReads(sinceLastOverwrite(prefix, wrong), wrong, isIllegal);
  const shown = [...new Set([source ?? wrong, ...needed.slice(-SHOWN_MAX), wrong])];
  const hidden = needed.filter((step) => !shown.includes(step)).length;
  const isChangedAfter = (us: number): boolean =>
    shown.some((step) => step.fromUs > us && step.command.type !== "load" && !isRead(step));
  return {
    key,
    summary: `${placed(wrong.operation)} ${resultOf(wrong)}, which no order of the operations on ${quoted(key)} explains`,
    operations: inTimeOrder(shown.map(({ operation }) => operation)),
    notes: [
      ...shown.flatMap(({ operation, command }) =>
        command.type === "load" && command.value === found && isChangedAfter(command.loader.fromUs)
          ? `The loader of ${named(operation)} began at ${time(command.loader.fromUs)}, so its value must not outlast a later write or deletion.`
          : [],
      ),
      ...(hidden > 0 ? [`This leaves out ${counted(hidden, "earlier operation")}.`] : []),
    ],
  };
}

/**
 * Bisects for the earliest response after which no legal order exists. Writes still pending at that time
 * become optional.
 */
function shortestPrefix(steps: readonly Step[], isIllegal: IsIllegal): { wrong: Step; prefix: Step[] } {
  const byEnd = steps.filter(({ untilUs }) => untilUs < Infinity).sort((a, b) => a.untilUs - b.untilUs);
  function upTo(index: number): Step[] {
    const ended = new Set(byEnd.slice(0, index + 1));
    return steps
      .filter((step) => ended.has(step) || (step.fromUs <= (byEnd[index] as Step).untilUs && !isRead(step)))
      .map((step) => (ended.has(step) ? step : { ...step, untilUs: Infinity }));
  }
  // The whole history is known to be illegal, so the last response needs no search.
  const legalCount = countWhile([...byEnd.keys()].slice(0, -1), (index) => !isIllegal(upTo(index)));
  return { wrong: byEnd[legalCount] as Step, prefix: upTo(legalCount) };
}

/**
 * Drops the steps that ended before the last set or delete that overlaps no other acknowledged step. They
 * cannot affect later results.
 */
function sinceLastOverwrite(steps: readonly Step[], wrong: Step): Step[] {
  const isApart = (a: Step, b: Step): boolean => a.untilUs < b.fromUs || b.untilUs < a.fromUs;
  const overwrite = steps.findLast(
    (step) =>
      (step.command.type === "set" || step.command.type === "delete") &&
      step.untilUs < wrong.fromUs &&
      steps.every((other) => other === step || other.untilUs === Infinity || isApart(other, step)),
  );
  return steps.filter(({ untilUs }) => untilUs >= (overwrite?.fromUs ?? 0));
}

function withoutNeedlessReads(steps: Step[], wrong: Step, isIllegal: IsIllegal): Step[] {
  const reads = steps.filter((step) => step !== wrong && isRead(step));
  const groups = [reads, reads.slice(0, -SHOWN_MAX), ...reads.slice(-SHOWN_MAX).map((read) => [read])];
  return groups.reduce((kept, group) => {
    const dropped = new Set(group);
    const fewer = kept.filter((step) => !dropped.has(step));
    return fewer.length < kept.length && isIllegal(fewer) ? fewer : kept;
  }, steps);
}

function resultOf({ command }: Step): string {
  const found = foundBy(command);
  // Values written by a test script are JSON texts, so strip a string's quotes before quoting it again.
  const content =
    found === undefined ? "a value" : found === null ? "nothing" : quoted(found.replace(/^"(.*)"$/, "$1"));
  if (command.type === "increment") return `counted to ${command.sum}`;
  if (command.type === "load") return "stored its loaded value";
  if (command.type === "list") return command.isListed ? "listed the key" : "left out the key";
  if (command.type !== "compareAndSet") return `found ${content}${remainingText(command)}`;
  const expected = command.expected === null ? "no value" : quoted(command.expected);
  return `expected ${expected} and ${command.isSet === false ? `was rejected, having found ${content}` : "succeeded"}`;
}

function remainingText(command: KeyCommand): string {
  const remainingMs = "remainingMs" in command ? command.remainingMs : undefined;
  if (remainingMs === undefined) return "";
  return remainingMs === Infinity ? " that never expires" : ` with ${time(remainingMs * 1000)} left`;
}
