/**
 * Performance marks and measures for one program instance, on its own clock. Node's list is shared by the
 * whole process.
 */
import { performance, type PerformanceEntry } from "node:perf_hooks";

type Make = (...args: readonly unknown[]) => PerformanceEntry;
type Options = Readonly<Record<string, unknown>>;

/**
 * The names of Node's startup milestones, which programs may measure from. They all map to the start of the
 * instance.
 */
const OF_START = ["nodeStart", "v8Start", "environment", "loopStart", "bootstrapComplete"];

const markNow = performance.mark.bind(performance) as Make;
const measureNow = performance.measure.bind(performance) as Make;

/** @param nowMs returns the milliseconds since the instance started */
export function createTimeline(nowMs: () => number) {
  let entries: PerformanceEntry[] = [];
  const marks = new Map<string, number>();

  function momentOf(mark: unknown): unknown {
    if (mark === undefined || typeof mark === "number") return mark;
    const name = "".concat(mark as string);
    const atMs = OF_START.includes(name) ? 0 : marks.get(name);
    if (atMs !== undefined) return atMs;
    throw new DOMException(`The "${name}" performance mark has not been set`, "SyntaxError");
  }

  const clear = (kind: string, name?: string): void =>
    void (entries = entries.filter(
      (each) => each.entryType !== kind || (name !== undefined && each.name !== name),
    ));
  const inOrder = (found: readonly PerformanceEntry[]): PerformanceEntry[] =>
    [...found].sort((one, other) => one.startTime - other.startTime);

  return {
    mark(...args: readonly unknown[]): PerformanceEntry {
      const [name, given] = args;
      // Invalid arguments are passed on unchanged, so that Node throws its own error.
      const isUsual = args.length > 0 && typeof (given ?? {}) === "object";
      const options = { ...(given as Options) };
      const entry = isUsual
        ? markNow(name, { ...options, startTime: options["startTime"] ?? nowMs() })
        : markNow(...args);
      performance.clearMarks(entry.name);
      marks.set(entry.name, entry.startTime);
      entries.push(entry);
      return entry;
    },

    measure(...args: readonly unknown[]): PerformanceEntry {
      const [name, from, to] = args;
      const {
        start: first,
        end: last,
        duration: length,
        detail,
      }: Options = typeof from === "object" ? { ...from } : {};
      const hasOptions = first !== undefined || last !== undefined;
      const isTooMuch =
        to !== undefined || (first !== undefined && last !== undefined && length !== undefined);
      // Let Node throw its own error for invalid arguments.
      if (typeof name !== "string" || (hasOptions && isTooMuch)) return measureNow(...args);
      const duration = hasOptions ? momentOf(length) : undefined;
      const start = momentOf(typeof from === "string" ? from : first);
      const isWhole = start !== undefined && duration !== undefined;
      const end = isWhole ? undefined : (momentOf(to ?? last) ?? nowMs());
      const entry = measureNow(name, { start, end, duration, detail });
      performance.clearMeasures(name);
      entries.push(entry);
      return entry;
    },

    clearMarks(name?: string): void {
      clear("mark", name);
      if (name === undefined) marks.clear();
      else marks.delete(name);
    },
    clearMeasures: (name?: string) => clear("measure", name),
    getEntries: () => inOrder(entries),
    getEntriesByName: (name: unknown, kind?: unknown) =>
      inOrder(
        entries.filter((each) => each.name === String(name) && (kind ?? each.entryType) === each.entryType),
      ),
    getEntriesByType: (kind: unknown) => entries.filter(({ entryType }) => entryType === kind),
  };
}

export function createNodeTiming(nowMs: () => number): object {
  return {
    name: "node",
    entryType: "node",
    startTime: 0,
    get duration() {
      return nowMs();
    },
    ...Object.fromEntries(OF_START.map((name) => [name, 0])),
    loopExit: -1,
    idleTime: 0,
  };
}
