import { canonicalText } from "../models/call.ts";
import { NEMESIS_EVENT, type EventParser, type HistoryEvent, UNNAMED } from "./history-event.ts";
import { HistoryProblem } from "./history-problem.ts";
import { EventPairing } from "./pair-events.ts";
import type { Data, RecordedOperation } from "./recorded-history.ts";
import type { ReadOptions } from "./remarks.ts";
import type { Piece } from "./split-lines.ts";
import { isTransaction } from "./transaction-parts.ts";

/**
 * Pairs call and return events into operations, and yields each as soon as it is complete. Positions follow
 * the line order.
 */
export async function* pairedEvents(
  pieces: AsyncIterable<Piece>,
  parse: EventParser,
  options: ReadOptions = {},
): AsyncGenerator<RecordedOperation> {
  const { remarks, isSorting = false } = options;
  const settled: RecordedOperation[] = [];
  const pairing = new EventPairing((operation) => settled.push(operation), options);
  const withName = createUnnamedClients();
  const held: { readonly event: HistoryEvent; readonly line: number }[] = [];
  for await (const piece of pieces) {
    const parsed = parse(piece);
    if (parsed === null) continue;
    const isUnnamed = parsed !== NEMESIS_EVENT && parsed.process === UNNAMED;
    if (isUnnamed && options.allowsUnnamed !== true && !isTransaction(parsed.value)) {
      throw new HistoryProblem(piece.line, "no :process field (the number or name of the client)");
    }
    const event = isUnnamed ? withName(parsed) : parsed;
    if (event === NEMESIS_EVENT) {
      if (remarks !== undefined) remarks.nemesisEventCount++;
      continue;
    }
    for (const name of event.ignoredFields ?? []) remarks?.ignoredFields.add(name);
    if (isSorting) held.push({ event, line: piece.line });
    else pairing.add(event, piece.line);
    if (settled.length > 0) yield* settled.splice(0);
  }
  held.sort((a, b) => (a.event.timeUs ?? 0) - (b.event.timeUs ?? 0));
  for (const { event, line } of held) pairing.add(event, line);
  yield* settled;
  yield* pairing.finish();
}

/**
 * Assigns process names to events that have none. Each call gets a new name, so that no session order is
 * implied. A return is matched with the earliest open call that it fits.
 */
function createUnnamedClients(): (event: HistoryEvent) => HistoryEvent {
  const open: HistoryEvent[] = [];
  let count = 0;
  return (event) => {
    if (event.type === "invoke") {
      const named = { ...event, process: `unnamed-${++count}` };
      open.push(named);
      return named;
    }
    const place = open.findIndex((call) => call.f === event.f && isAnswer(call.value, event.value));
    const [call] = place === -1 ? [] : open.splice(place, 1);
    return { ...event, process: call?.process ?? `unnamed-${++count}` };
  };
}

/**
 * Whether `returned` can be the result of a call with `called`: the two are equal, except where either has
 * nil.
 */
function isAnswer(called: Data, returned: Data): boolean {
  if (called === null || returned === null) return true;
  if (!Array.isArray(called) || !Array.isArray(returned))
    return canonicalText(called) === canonicalText(returned);
  return (
    called.length <= returned.length && called.every((part, index) => isAnswer(part, returned[index] ?? null))
  );
}
