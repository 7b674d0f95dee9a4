/** Converts recorded calls, and the explanations of violations, into data for the HTML report. */
import { hasFailed, outcomeText } from "../../campaign/report/calls/call-outcome.ts";
import type { Call, CallMessage, RecordedCalls } from "../../engine/contract/call.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import { linesWithoutSecrets } from "../../engine/files/source-secrets.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { callStory } from "./call-story.ts";
import { idlePolls } from "./idle-polls.ts";
import type { Replay } from "../../engine/trace/replay.ts";
import { requestText } from "./call-text.ts";
import { describeCalls } from "./described-calls.ts";
import {
  LINES_AROUND,
  type PageCall,
  type PagePrograms,
  type PageStory,
} from "../../campaign/report/page/calls/payload.ts";
import { describeChanges, pageRows } from "./page-changes.ts";
import { pageRace } from "./page-race.ts";
import type { CallStory } from "../../campaign/explain/story-of-calls.ts";
import type { PageOperation } from "../../campaign/report/page/payload.ts";
import { visibleAtMost } from "../../campaign/report/text/visible.ts";

const REQUEST_LENGTH_MAX = 100;

export function pagePrograms(replay: Replay): PagePrograms | null {
  if (replay.hideSecrets === undefined) return null;
  return { calls: pageCalls(replay), sources: sourceExcerpts(replay) };
}

export function withRequests({ calls }: Replay, operations: readonly PageOperation[]): PageOperation[] {
  const requests = sentRequests(calls);
  return operations.map((operation) => {
    const call = requests.get(operation.id);
    if (call === undefined) return operation;
    const answer =
      call.fate === "answered" && operation.result === "ok" ? outcomeText(call) : operation.answer;
    return { ...operation, request: visibleAtMost(requestLine(call), REQUEST_LENGTH_MAX), answer };
  });
}

/** Maps operation ids to their requests, for operations that consist of exactly one HTTP request. */
function sentRequests(calls: readonly Call[]): ReadonlyMap<string, Call> {
  const sent = calls.filter(
    ({ from, isHousekeeping, kind }) => from === CLIENTS && !isHousekeeping && kind !== "connect",
  );
  return new Map(
    [...groupBy(sent, ({ operation }) => operation)].flatMap(([id, [call, other]]) =>
      id !== null && other === undefined && call.protocol.startsWith("http") ? [[id, call]] : [],
    ),
  );
}

/** Formats a request without its host, as in `POST /coupons/1/redeem {"user":2}`. */
const requestLine = ({ request }: Call): string => request.summary.replace(/^(\S+ )[^\s/]+(?=\/)/, "$1");

function pageCalls({ calls, outcome }: Replay): PageCall[] {
  const { machines } = outcome.plan.cluster;
  const [polls, changeOf] = [idlePolls(calls), describeChanges(calls)];
  const shown: PageCall[] = [];
  for (const call of calls) {
    const parent = shown[call.parent ?? -1];
    const { id, protocol, isHousekeeping, sentAt, receivedAt, answeredAt, endedAt, stack, source } = call;
    shown.push({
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
      text: requestText(call),
      outcome: outcomeText(call),
      result: hasFailed(call) ? (call.fate === "answered" ? "error" : "unanswered") : "ok",
      group: call.operation ?? parent?.group ?? `${call.from}, in the background`,
      depth: parent === undefined ? 0 : parent.depth + 1,
      request: messageText(call.request),
      answer: call.answer && messageText(call.answer),
      isIdle: polls.has(call),
      change: changeOf(call),
    });
  }
  return shown;
}

function messageText({ summary, headers = {}, body = "" }: CallMessage): string {
  const head = [summary, ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`)].join("\n");
  return summary.includes(body) ? head : `${head}\n\n${body}`;
}

/**
 * Explain at most this many violations per invariant. Each takes a pass over all calls, and later ones are
 * mostly alike.
 */
const STORIES_MAX = 10;

export function pageStory(replay: Replay, violation: Violation, all: readonly Violation[]): PageStory | null {
  const rank = all.filter(({ invariant }) => invariant === violation.invariant).indexOf(violation);
  if (replay.hideSecrets === undefined || rank >= STORIES_MAX) return null;
  const { plan, record } = replay.outcome;
  const { evidence } = (violation.steps !== undefined && record.pairs?.find((pair) => pair.evidence)) || {};
  const marks = new Map(evidence?.calls.map(({ order, mark }) => [order, mark]));
  const ofTrial = replay.calls.filter(({ sentAt }) => marks.has(sentAt.order));
  const isOfFault = evidence !== undefined && plan.trials?.pairs[0]?.fault !== undefined;
  const story = isOfFault ? faultStory(replay, violation, ofTrial) : callStory(replay, violation);
  const { steps, observation, alternatives } = describeCalls(story);
  const race = isOfFault ? null : pageRace(replay.calls, story, violation);
  const markOf = (id: number | null): string => marks.get(replay.calls[id ?? -1]?.sentAt.order ?? -1) ?? "";
  const suspect = ofTrial.find(
    ({ source }) =>
      source !== null && source.file === violation.source?.file && source.line === violation.source.line,
  );
  const hit = ofTrial.find(({ id }) => markOf(id) !== "" && markOf(id) !== "again");
  const last = story.calls.findLast(({ source }) => source !== null) ?? story.calls.at(-1);
  return {
    steps: steps.map((step) => ({ ...step, mark: markOf(step.call) })),
    rows:
      evidence === undefined
        ? null
        : pageRows(replay.hideSecrets(evidence.rows), callsAround(replay.calls, violation, ofTrial)),
    observation: observation?.text ?? null,
    alternatives: alternatives.map(({ text, calls }) => ({ text, call: calls.at(-1) ?? 0 })),
    call:
      (hit?.source ? hit.id : undefined) ??
      observation?.calls.at(-1) ??
      race?.crossing ??
      suspect?.id ??
      last?.id ??
      null,
    race,
  };
}

/** Returns the `chosen` calls, plus every call that the violation's operations caused. */
const callsAround = (calls: readonly Call[], { operations }: Violation, chosen: readonly Call[]): Call[] =>
  calls.filter((call) => chosen.includes(call) || operations.some(({ id }) => id === call.operation));

/**
 * Explains an injected fault by the calls that it affected, the client's requests, and any crashes or exits
 * during them.
 */
function faultStory({ calls, events }: Replay, violation: Violation, chosen: readonly Call[]): CallStory {
  const shown = callsAround(calls, violation, chosen).filter(
    (call) => chosen.includes(call) || (call.from === CLIENTS && call.kind !== "connect"),
  );
  const fromUs = Math.min(...shown.map(({ sentAt }) => sentAt.timeUs));
  const toUs = Math.max(...shown.map(({ sentAt, endedAt }) => (endedAt ?? sentAt).timeUs));
  const ends = events.filter(
    ({ kind, timeUs, data }) =>
      timeUs >= fromUs &&
      timeUs <= toUs &&
      (kind === "machine.crash" || (kind === "journal" && (data as { type?: string }).type === "ended")),
  );
  return { pattern: null, alternatives: [], calls: shown, events: ends };
}

/** Returns the user's source code around each line that made a call, with secrets redacted. */
function sourceExcerpts({ calls, hideSecrets }: RecordedCalls): PagePrograms["sources"] {
  if (hideSecrets === undefined) return {};
  const wanted = new Map<string, Set<number>>();
  for (const { file, line } of calls.flatMap(({ stack }) => stack))
    wanted.set(file, (wanted.get(file) ?? new Set<number>()).add(line));
  return Object.fromEntries(
    [...wanted].map(([file, [...numbers]]) => {
      const lines = linesWithoutSecrets(file, hideSecrets)
        .map((text, index) => [index + 1, text] as const)
        .filter(([line]) => numbers.some((each) => Math.abs(each - line) <= LINES_AROUND));
      return [file, Object.fromEntries(lines)];
    }),
  );
}
