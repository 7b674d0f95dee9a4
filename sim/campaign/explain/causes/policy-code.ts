import type {
  Decision,
  HandlerRun,
  SourcePlace,
  SourceTrace,
} from "../../../engine/contract/source-trace.ts";
import { namesIn } from "../../../engine/instrument/probes.ts";
import type { RecordedCode } from "../../../engine/instrument/recorded-code.ts";
import { functionOf, placeOfDecision } from "../../../engine/instrument/source-lookup.ts";
import type { TraceEvent } from "../../../engine/kernel/trace-sink.ts";
import { noteAt, type SourceNote } from "../step-source.ts";

/** A function of at most this many lines only passes its arguments on, so its caller says more. */
const HELPER_LINES_MAX = 2;
/** How many calls deep a condition's variables are looked for. */
const CALL_DEPTH = 2;

/** Answers questions about a policy's code that several experiments have. */
export class PolicyCode {
  private readonly code: RecordedCode;
  private readonly source: SourceTrace;
  private readonly variables: ReadonlySet<string>;
  /** The functions in which the handling of messages and of clients' calls begins. */
  private readonly dispatchers: ReadonlySet<unknown>;

  /** @param variables the file and name of each variable of a node that can change */
  constructor(
    code: RecordedCode,
    source: SourceTrace,
    events: readonly TraceEvent[],
    variables: ReadonlySet<string>,
  ) {
    this.code = code;
    this.source = source;
    this.variables = variables;
    const isOfInput = ({ firstEvent, eventCount }: HandlerRun): boolean =>
      eventCount > 0 && /^(?:net\.deliver|client\.call)$/.test(events[firstEvent]?.kind ?? "");
    this.dispatchers = new Set(
      source.handlers
        .filter(isOfInput)
        .flatMap(({ lines }) => lines.slice(0, 1).map((place) => functionOf(source, place))),
    );
  }

  isInDispatcher(place: SourcePlace): boolean {
    return this.dispatchers.has(functionOf(this.source, place));
  }

  /** False for a line that every input passes, or that only computes a value for its caller. */
  isTelling(place: SourcePlace): boolean {
    return !this.isInDispatcher(place) && !this.isHelper(place);
  }

  isInSameFunction(a: SourcePlace, b: SourcePlace): boolean {
    return functionOf(this.source, a) === functionOf(this.source, b);
  }

  /** One line for each function of a stack. Helpers and dispatchers appear only if there is nothing else. */
  linesOf(stack: readonly SourcePlace[]): SourceNote[] {
    const distinct = stack.filter(
      (place, at) => stack.findIndex((each) => this.isInSameFunction(each, place)) === at,
    );
    const own = distinct.filter((place) => !this.isHelper(place));
    const telling = own.filter((place, at) => at === 0 || !this.isInDispatcher(place));
    return (telling.length > 0 ? telling : distinct).map((place) => noteAt(this.source, place));
  }

  /** The names in a decision's condition, and in the functions that it calls. */
  namesReadBy([file, condition]: Decision): Set<string> {
    const { outline, probes } = this.code.files[file] ?? {};
    const names = new Set(namesIn(outline?.conditions[condition]?.text ?? ""));
    for (let depth = 0; depth < CALL_DEPTH; depth++) {
      const called = probes?.functionNames.filter(([name]) => names.has(name)) ?? [];
      for (const name of called.flatMap(([, inside]) => inside)) names.add(name);
    }
    return names;
  }

  /** Those of the names that are variables of the node. */
  variablesReadBy(decision: Decision): string[] {
    return [...this.namesReadBy(decision)].filter((name) => this.variables.has(`${decision[0]} ${name}`));
  }

  /** Whether a decision is in a function that the condition of another decision calls. */
  isCalledBy(decision: Decision, [file, condition]: Decision): boolean {
    const name = functionOf(this.source, placeOfDecision(this.source, decision))?.[2] ?? "";
    return namesIn(this.code.files[file]?.outline.conditions[condition]?.text ?? "").includes(name);
  }

  private isHelper(place: SourcePlace): boolean {
    const [first = 0, last = Infinity] = functionOf(this.source, place) ?? [];
    return last - first < HELPER_LINES_MAX;
  }
}
