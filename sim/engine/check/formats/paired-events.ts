import { ASIDE, type EventParser, type HistoryEvent, UNNAMED } from "./history-event.ts";
import { HistoryProblem } from "./history-problem.ts";
import { createPairing } from "./pair-events.ts";
import type { RecordedOperation } from "./recorded-history.ts";
import type { ReadOptions } from "./remarks.ts";
import type { Piece } from "./split-lines.ts";
import { isTransaction } from "./transaction-parts.ts";
import { createUnnamedClients } from "./unnamed-clients.ts";

/**
 * The operations of a history that records calls and returns apart, each as soon as nothing more can be heard of it.
 * Their places are those of their lines.
 */
export async function* pairedEvents(
  pieces: AsyncIterable<Piece>,
  parse: EventParser,
  options: ReadOptions = {},
): AsyncGenerator<RecordedOperation> {
  const { remarks, isSorting = false } = options;
  const settled: RecordedOperation[] = [];
  const pairing = createPairing((operation) => settled.push(operation), options);
  const withName = createUnnamedClients();
  const held: { readonly event: HistoryEvent; readonly line: number }[] = [];
  for await (const piece of pieces) {
    const parsed = parse(piece);
    if (parsed === null) continue;
    const isUnnamed = parsed !== ASIDE && parsed.process === UNNAMED;
    if (isUnnamed && options.allowsUnnamed !== true && !isTransaction(parsed.value)) {
      throw new HistoryProblem(piece.line, "no :process, the number or the name of who called");
    }
    const event = isUnnamed ? withName(parsed) : parsed;
    if (event === ASIDE) {
      if (remarks !== undefined) remarks.asideCount++;
      continue;
    }
    for (const name of event.strangeNames ?? []) remarks?.strangeNames.add(name);
    if (isSorting) held.push({ event, line: piece.line });
    else pairing.add(event, piece.line);
    if (settled.length > 0) yield* settled.splice(0);
  }
  held.sort((a, b) => (a.event.timeUs ?? 0) - (b.event.timeUs ?? 0));
  for (const { event, line } of held) pairing.add(event, line);
  yield* settled;
  yield* pairing.finish();
}
