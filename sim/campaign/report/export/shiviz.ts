import type { TraceEvent } from "../../../engine/kernel/trace-sink.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { eventText } from "../run/event-text.ts";

/**
 * A log for https://bestchai.bitbucket.io/shiviz/: the regular expression that reads it, the (empty) separator of
 * executions, then two lines an event: what happened, and where and when in vector time.
 *
 * Hosts are the machines, and one for the world, whose events are faults. An event's clock joins those of the event
 * before it on its host and of its cause.
 */
export const SHIVIZ_EXPRESSION = String.raw`(?<event>.*)\n(?<host>\S*) (?<clock>{.*})`;

const WORLD = "world";
/** The host of the world if a machine has its usual name. No name of a machine begins like this. */
const OTHER_WORLD = "_world";

type Clock = Readonly<Record<string, number>>;

export function* shivizLines({ events }: Replay): Generator<string> {
  yield `${SHIVIZ_EXPRESSION}\n\n`;
  const clocks = vectorClocks(events);
  const world = worldOf(events);
  for (const [place, event] of events.entries()) {
    yield `#${event.index} ${eventText(event, undefined)}\n${event.machine ?? world} ${JSON.stringify(clocks[place])}\n`;
  }
}

/** The vector clock of each event. An event happened before another exactly if its clock is smaller. */
export function vectorClocks(events: readonly TraceEvent[]): Clock[] {
  const world = worldOf(events);
  const latest = new Map<string, Clock>();
  const clocks: Clock[] = [];
  for (const event of events) {
    const host = event.machine ?? world;
    const cause = clocks[event.cause] ?? {};
    // A map, because every object seems to have a time for a machine named `constructor`.
    const times = new Map(Object.entries(latest.get(host) ?? {}));
    for (const [name, time] of Object.entries(cause)) times.set(name, Math.max(time, times.get(name) ?? 0));
    times.set(host, (times.get(host) ?? 0) + 1);
    const clock = Object.fromEntries(times);
    latest.set(host, clock);
    clocks.push(clock);
  }
  return clocks;
}

function worldOf(events: readonly TraceEvent[]): string {
  return events.some(({ machine }) => machine === WORLD) ? OTHER_WORLD : WORLD;
}
