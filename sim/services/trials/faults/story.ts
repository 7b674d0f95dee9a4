/** Selects the calls that a partial-failure finding shows, and the source line that it blames. */
import type { Call, SourceLine } from "../../../engine/contract/call.ts";
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { matchedNothing } from "../../calls/actions.ts";
import { answersOf } from "../observation.ts";
import { QUEUE_KEY } from "../settings.ts";
import { STEPS_MAX } from "../steps.ts";
import { isMail, writesTo } from "./points.ts";
import type { Suspect, FaultVerdict } from "./verdict.ts";

/** The calls around the fault, and those that have changed something. */
export function chosenCalls(
  calls: readonly Call[],
  target: Call | undefined,
  { attempt, verdict }: Suspect,
): Call[] {
  const { seen, diff } = verdict.stage;
  const operations = new Set(answersOf(seen).map(({ operation }) => operation));
  const tables = [...diff.rows, ...diff.missing].map(({ table }) => table);
  const isEffect = (call: Call): boolean =>
    (tables.some((table) => writesTo(call, table)) && !matchedNothing(call.answer)) ||
    (call.protocol === "tcp" && isMail(call));
  const answeredUs = (call: Call): number =>
    calls.find(({ from, activity }) => from === CLIENTS && activity === call.activity)?.endedAt?.timeUs ??
    Infinity;
  const isOwn = (call: Call): boolean =>
    operations.has(call.activity) && call.protocol !== "tcp" && call.sentAt.timeUs <= answeredUs(call);
  const isEnd = (call: Call): boolean =>
    call.transaction !== null &&
    (call.action?.ends !== undefined || call.action?.undoesPart === true) &&
    calls.some((each) => each.transaction === call.transaction && isEffect(each));
  const isQueues = ({ access, source }: Call): boolean =>
    source === null && access.writes.some((key) => QUEUE_KEY.test(key));
  // Whether a worker made the call on the damaged tables. Its first query is shown, as it explains why a
  // rerun did nothing.
  const isOfWorker = (call: Call): boolean =>
    call.source !== null &&
    !isOwn(call) &&
    !call.activity.startsWith("reader") &&
    tables.some((table) =>
      writesTo({ access: { reads: [], writes: [...call.access.reads, ...call.access.writes] } }, table),
    );
  const later = calls.filter((call) => call.id > (target?.id ?? Infinity) && isOfWorker(call));
  const looks = later.filter((call) => later.find(({ kind }) => kind === call.kind) === call);
  const own = calls.filter(
    (call) =>
      call === target ||
      looks.includes(call) ||
      (call.from !== CLIENTS &&
        !isQueues(call) &&
        !call.isHousekeeping &&
        call.id !== call.transaction &&
        (isOwn(call) || isEffect(call) || isEnd(call))),
  );
  const writes = own.filter(
    (call) =>
      call === target || call === looks[0] || isEffect(call) || isEnd(call) || call.answer?.isError === true,
  );
  const chosen = own.length <= STEPS_MAX || (attempt.fault === null && writes.length === 0) ? own : writes;
  const centered = chosen.indexOf(target as Call) - STEPS_MAX / 2;
  const from = Math.max(0, Math.min(centered, chosen.length - STEPS_MAX));
  const shown = chosen.slice(from, from + STEPS_MAX);
  // Sort a client's request by the time of its response, so that it is listed after the backend calls that it
  // waited for.
  const orderOf = (call: Call): number =>
    (call.from === CLIENTS ? (call.answeredAt ?? call.sentAt) : call.sentAt).order;
  return shown.toSorted((a, b) => orderOf(a) - orderOf(b));
}

export function blamedLine(
  shown: readonly Call[],
  target: Call | undefined,
  verdict: FaultVerdict,
): SourceLine | null | undefined {
  const isDamage = (call: Call): boolean =>
    [...verdict.stage.diff.doubled, ...verdict.stage.diff.extra].some(({ table }) => writesTo(call, table));
  const isHandover = ({ id, to, access }: Call): boolean =>
    verdict.kind === "early-job" && id < (target?.id ?? 0) && to !== target?.to && access.writes.length > 0;
  const near = [
    shown.findLast(isHandover),
    // If the fault hit the enqueue call, blame the worker's write, which did the damage.
    verdict.kind === "twice" && target?.access.writes.some((key) => QUEUE_KEY.test(key))
      ? shown.findLast(isDamage)
      : undefined,
    target,
    shown.find(isDamage),
    shown.findLast(({ source, id }) => source !== null && id <= (target?.id ?? Infinity)),
  ];
  const nearest = near.find((call) => call?.source);
  // If the background work starts in the same process, blame the line that started it.
  const caller =
    verdict.kind === "early-job" && nearest === target
      ? target?.stack[target.stack.findIndex(({ line }) => line === target.source?.line) + 1]
      : undefined;
  return caller ?? nearest?.source;
}
