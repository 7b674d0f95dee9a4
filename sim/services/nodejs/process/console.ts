/** The `console` object of one program instance. Its timers use the simulated clock. */
import { Console } from "node:console";
import { format } from "node:util";

const MS_PER_SECOND = 1000;
const SECONDS_PER_MINUTE = 60;
const MINUTES_PER_HOUR = 60;

type Streams = Readonly<Record<"stdout" | "stderr", NodeJS.WritableStream>>;

/** Formats a duration as Node does: `1.5ms`, `2.000s`, `1:02.500 (m:ss.mmm)`. */
function describeTime(ms: number): string {
  if (ms < MS_PER_SECOND) return `${Number(ms.toFixed(3))}ms`;
  const seconds = ms / MS_PER_SECOND;
  if (seconds < SECONDS_PER_MINUTE) return `${seconds.toFixed(3)}s`;
  const minutes = Math.floor(seconds / SECONDS_PER_MINUTE);
  const rest = (seconds % SECONDS_PER_MINUTE).toFixed(3).padStart(6, "0");
  if (minutes < MINUTES_PER_HOUR) return `${minutes}:${rest} (m:ss.mmm)`;
  const hours = Math.floor(minutes / MINUTES_PER_HOUR);
  return `${hours}:${String(minutes % MINUTES_PER_HOUR).padStart(2, "0")}:${rest.slice(0, 2)} (h:mm:ss)`;
}

export function createConsole(streams: Streams, nowMs: () => number, warn: (text: string) => void): Console {
  const begun = new Map<string, number>();
  const own = new Console({ ...streams, colorMode: false });

  function printTime(name: string, label: string, data: readonly unknown[]): void {
    const begunMs = begun.get(label);
    if (begunMs === undefined) warn(`No such label '${label}' for console.${name}()`);
    else own.log("%s: %s", label, describeTime(nowMs() - begunMs), ...data);
  }

  // Like Node's global console, the result has the methods of a `Console` but not its prototype.
  const seen = Object.create({}, Object.getOwnPropertyDescriptors(own)) as Console;
  return Object.assign(seen, {
    Console,
    time(label: unknown = "default"): void {
      const name = format("%s", label);
      if (begun.has(name)) warn(`Label '${name}' already exists for console.time()`);
      else begun.set(name, nowMs());
    },
    timeLog: (label: unknown = "default", ...data: readonly unknown[]) =>
      printTime("timeLog", format("%s", label), data),
    timeEnd(label: unknown = "default"): void {
      const name = format("%s", label);
      printTime("timeEnd", name, []);
      begun.delete(name);
    },
    profile() {},
    profileEnd() {},
    timeStamp() {},
    context: () => seen,
    createTask: () => ({ run: (work: () => unknown) => work() }),
  });
}
