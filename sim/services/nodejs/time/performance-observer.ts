/** `PerformanceObserver` for a simulated program. It sees only that program's own marks and measures. */
import perfHooks, { type PerformanceEntry } from "node:perf_hooks";
import { type ProgramInstance, nextTurn } from "../program-instance.ts";

/** The entry types that a program creates itself. */
const OWN_TYPES: ReadonlySet<string> = new Set(["mark", "measure"]);

type Listener = ConstructorParameters<typeof perfHooks.PerformanceObserver>[0];
type Observed = Parameters<perfHooks.PerformanceObserver["observe"]>[0];

/**
 * @param performance the program's `performance` object, which is patched to track the entries that it
 * creates
 */
export function createPerformanceObserver(
  instance: ProgramInstance,
  performance: typeof perfHooks.performance,
): typeof perfHooks.PerformanceObserver {
  const own = new WeakSet<PerformanceEntry>();
  for (const name of ["mark", "measure"] as const) {
    const make = performance[name].bind(performance) as (...args: unknown[]) => PerformanceEntry;
    const value = (...args: unknown[]): PerformanceEntry => {
      const entry = make(...args);
      own.add(entry);
      return entry;
    };
    Object.defineProperty(performance, name, { value, writable: true, configurable: true });
  }

  /**
   * Node notifies every observer in the process of every entry, so this class filters out those of other
   * programs.
   */
  return class PerformanceObserver extends perfHooks.PerformanceObserver {
    /** Buffered entries from before `observe` was called, which have not been delivered yet. */
    private earlier: readonly PerformanceEntry[] = [];
    private readonly deliver: (entries: readonly PerformanceEntry[]) => void;

    constructor(listener: Listener) {
      // Pass an invalid listener to Node, so that it throws its usual error.
      if (typeof listener !== "function") super(listener);
      else
        super((list) =>
          instance.enter(() => this.deliver(list.getEntries().filter((entry) => own.has(entry)))),
        );
      this.deliver = (entries) => {
        const all = [...this.earlier, ...entries];
        this.earlier = [];
        if (all.length > 0) listener(listOf(all), this);
      };
      instance.atEnd(() => this.disconnect());
    }

    override disconnect(): void {
      this.earlier = [];
      super.disconnect();
    }

    override observe(options: Observed): void {
      const { entryTypes, type, buffered } = options as {
        readonly entryTypes?: readonly string[];
        readonly type?: string;
        readonly buffered?: boolean;
      };
      const isOwn = (each: string): boolean => OWN_TYPES.has(each);
      if (Array.isArray(entryTypes)) {
        const ownTypes = entryTypes.filter(isOwn);
        if (ownTypes.length > 0) super.observe({ ...options, entryTypes: ownTypes });
      } else if (type === undefined || isOwn(type)) super.observe(options);
      if (buffered !== true || type === undefined || !isOwn(type)) return;
      this.earlier = [...this.earlier, ...performance.getEntriesByType(type as "mark")];
      nextTurn(instance, () => this.deliver([]));
    }
  };
}

function listOf(entries: readonly PerformanceEntry[]): perfHooks.PerformanceObserverEntryList {
  return {
    getEntries: () => [...entries],
    getEntriesByName: (name: string, type?: string) =>
      entries.filter((each) => each.name === name && (type === undefined || each.entryType === type)),
    getEntriesByType: (type: string) => entries.filter(({ entryType }) => entryType === type),
  };
}
