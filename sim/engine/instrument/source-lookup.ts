/** Reads a `SourceTrace`. */
import type {
  Decision,
  FunctionExtent,
  HandlerRun,
  SourceEffect,
  SourcePlace,
  SourceTrace,
} from "../contract/source-trace.ts";
import { countWhile } from "../kernel/collections.ts";

type Files = Pick<SourceTrace, "files">;

/** The innermost function around a line, or undefined at the top level of the file. */
export function functionAt(functions: readonly FunctionExtent[], line: number): FunctionExtent | undefined {
  return functions.findLast(([first, last]) => first <= line && line <= last);
}

export const functionOf = ({ files }: Files, [file, line]: SourcePlace): FunctionExtent | undefined =>
  functionAt(files[file]?.functions ?? [], line);

/** The handler run to which an event belongs, or undefined if no code of the policy ran for it. */
export function handlerOf({ handlers }: SourceTrace, event: number): HandlerRun | undefined {
  const run = handlers[countWhile(handlers, ({ firstEvent }) => firstEvent <= event) - 1];
  return run !== undefined && event < run.firstEvent + run.eventCount ? run : undefined;
}

export const placeOfDecision = ({ files }: Files, [file, condition]: Decision): SourcePlace => [
  file,
  files[file]?.conditions[condition]?.[0] ?? 0,
];

/** Equal for all evaluations of one condition with one result. */
export const decisionKey = ([file, condition, result]: Decision): string => `${file} ${condition} ${result}`;

/** Describes a decision, as in "`vote.zxid > last` was true (9 > 7)". */
export function decisionText({ files }: Files, [file, condition, result, left, right]: Decision): string {
  const [, code, operator] = files[file]?.conditions[condition] ?? [];
  return `\`${code}\` was ${result}${left === undefined ? "" : ` (${left} ${operator} ${right})`}`;
}

/** The line of an effect. A function of one line only passes it on, so its caller says more. */
export function placeOfEffect(source: Files, { stack }: SourceEffect): SourcePlace {
  const isHelper = (place: SourcePlace): boolean => {
    const [first = 0, last = Infinity] = functionOf(source, place) ?? [];
    return last - first <= 1;
  };
  const places = mostProminent(source, stack);
  return places.find((place) => !isHelper(place)) ?? (places[0] as SourcePlace);
}

/** Keeps the places or decisions in the files with the highest `prominence`. */
export function mostProminent<Item extends SourcePlace | Decision>(
  { files }: Files,
  items: readonly Item[],
): Item[] {
  const prominenceOf = ([file]: Item): number => files[file]?.prominence ?? 0;
  const highest = items.reduce((most, item) => Math.max(most, prominenceOf(item)), 0);
  return items.filter((item) => prominenceOf(item) === highest);
}

/** The lines of a checkout's change that ran in a handler. */
export function changedLinesIn({ files }: Files, { lines }: HandlerRun): SourcePlace[] {
  const changed = lines.flatMap(([file, line]) =>
    (files[file]?.changedLines ?? [])
      .filter(([start]) => start === line)
      .map(([, at]) => [file, at] as const),
  );
  return [...new Map(changed.map((place) => [place.join(), place])).values()];
}
