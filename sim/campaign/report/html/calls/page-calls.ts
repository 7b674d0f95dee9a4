/** Calls and their stories, as the page wants them. */
import type { Call, CallMessage, RecordedCalls } from "../../../../engine/contract/call.ts";
import type { Violation } from "../../../../engine/contract/invariant.ts";
import { shortened } from "../../../../engine/text/shortened.ts";
import { linesWithoutSecrets } from "../../../../services/calls/source-secrets.ts";
import { callStory } from "../../../explain/calls/call-story.ts";
import { idlePolls } from "../../../explain/calls/idle-polls.ts";
import { hasFailed } from "../../../explain/calls/patterns.ts";
import type { Replay } from "../../../../engine/trace/replay.ts";
import { askedText, outcomeText } from "../../calls/call-text.ts";
import { describeCalls } from "../../calls/described-calls.ts";
import { LINES_AROUND, type PageCall, type PagePrograms, type PageStory } from "../../page/calls/payload.ts";
import { pageRace } from "./page-race.ts";

/** Null unless the machines ran programs. */
export function pagePrograms(replay: Replay): PagePrograms | null {
  if (replay.hideSecrets === undefined) return null;
  const { machines } = replay.outcome.plan.cluster;
  const calls: PageCall[] = [];
  const idle = idlePolls(replay.calls);
  for (const call of replay.calls) {
    // The waterfall folds them with what libraries say by themselves.
    const shown = idle.has(call) ? { ...call, isHousekeeping: true } : call;
    calls.push(pageCall(shown, machines, calls[call.parent ?? -1]));
  }
  return { calls, sources: sourceExcerpts(replay) };
}

function pageCall(call: Call, machines: readonly string[], parent: PageCall | undefined): PageCall {
  const { id, protocol, isHousekeeping, sentAt, receivedAt, answeredAt, endedAt, stack, source } = call;
  return {
    id,
    protocol,
    isHousekeeping,
    calledUs: call.calledUs,
    sentAt,
    receivedAt,
    answeredAt,
    endedAt,
    stack,
    source,
    from: machines.indexOf(call.from),
    to: machines.indexOf(call.to),
    text: askedText(call),
    outcome: outcomeText(call),
    result: hasFailed(call) ? (call.fate === "answered" ? "error" : "unanswered") : "ok",
    group: call.operation ?? parent?.group ?? `${call.from}, in the background`,
    depth: parent === undefined ? 0 : parent.depth + 1,
    request: messageText(call.request),
    answer: call.answer && messageText(call.answer),
  };
}

function messageText({ summary, headers = {}, body = "" }: CallMessage): string {
  const head = [summary, ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`)].join("\n");
  return summary.includes(body) ? head : `${head}\n\n${body}`;
}

/** For each invariant. A story takes a pass over all calls, and later ones are mostly alike. */
const STORIES_MAX = 10;

export function pageStory(replay: Replay, violation: Violation, all: readonly Violation[]): PageStory | null {
  const rank = all.filter(({ invariant }) => invariant === violation.invariant).indexOf(violation);
  if (replay.hideSecrets === undefined || rank >= STORIES_MAX) return null;
  const story = callStory(replay, violation);
  const { steps, observation, alternatives } = describeCalls(story);
  const race = pageRace(replay.calls, story, violation);
  const last = story.calls.findLast(({ source }) => source !== null) ?? story.calls.at(-1);
  return {
    steps,
    observation: observation?.text ?? null,
    alternatives: alternatives.map(({ text, calls }) => ({ text, call: calls.at(-1) ?? 0 })),
    call: observation?.calls.at(-1) ?? race?.crossing ?? last?.id ?? null,
    race,
  };
}

/** Minified code has one line. */
const LINE_LENGTH_MAX = 240;

/** The user's code around the lines that made calls, without the secrets that are written in it. */
function sourceExcerpts({ calls, hideSecrets }: RecordedCalls): PagePrograms["sources"] {
  if (hideSecrets === undefined) return {};
  const wanted = new Map<string, Set<number>>();
  for (const { file, line } of calls.flatMap(({ stack }) => stack))
    wanted.set(file, (wanted.get(file) ?? new Set<number>()).add(line));
  return Object.fromEntries(
    [...wanted].map(([file, [...numbers]]) => {
      const lines = linesWithoutSecrets(file, hideSecrets)
        .map((text, index) => [index + 1, shortened(text, LINE_LENGTH_MAX)] as const)
        .filter(([line]) => numbers.some((each) => Math.abs(each - line) <= LINES_AROUND));
      return [file, Object.fromEntries(lines)];
    }),
  );
}
