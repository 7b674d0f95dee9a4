import type { SourceTrace } from "../../../engine/contract/source-trace.ts";
import { decisionText, placeOfDecision, placeOfEffect } from "../../../engine/instrument/source-lookup.ts";
import { memoized } from "../../../engine/kernel/collections.ts";
import type { PageSource } from "../page/source-payload.ts";
import { type ValueNames, withValueNames } from "../../explain/value-names.ts";

export function pageSource(source: SourceTrace, names: ValueNames): PageSource {
  const texts = new Map<string, number>();
  const indexOf = (text: string): number => memoized(texts, text, () => texts.size);
  const handlers = source.handlers.map(({ decisions, effects, lastLine: _lastLine, ...run }) => ({
    ...run,
    notes: [
      ...decisions.map(
        (each) => [...placeOfDecision(source, each), indexOf(decisionText(source, each)), each[2]] as const,
      ),
      ...effects.map((each) => [...placeOfEffect(source, each), indexOf(each.text)] as const),
    ],
  }));
  const files = source.files.map(({ file, lines, functions }) => ({ file, lines, functions }));
  return {
    files,
    handlers,
    texts: [...texts.keys()].map((text) => withValueNames(text, names)),
    leftOut: source.leftOut,
  };
}
