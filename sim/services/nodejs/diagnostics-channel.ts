/**
 * `node:diagnostics_channel` with private channels for each program. Messages from Node's own channels are
 * forwarded only to the program that caused them.
 */
import channels, { type Channel } from "node:diagnostics_channel";
import { memoized } from "../../engine/kernel/collections.ts";
import { changedModule } from "./changed-module.ts";
import { type ProgramInstance, runningInstance } from "./program-instance.ts";

type Name = string | symbol;
type Listener = Parameters<Channel["subscribe"]>[0];

/** Matches the names of the channels on which Node's own modules publish. */
const OF_NODE = /^(?:tracing:)?(?:http|http2|net|udp|dns|module|process|child_process|worker_threads)\./;
const EVENTS = ["start", "end", "asyncStart", "asyncEnd", "error"] as const;

export function createDiagnosticsChannel(instance: ProgramInstance): typeof channels {
  const own = new Map<Name, Channel>();

  const channel = (name: Name): Channel => memoized(own, name, () => create(name));

  function create(name: Name): Channel {
    // Node shares channels globally by name, so use a unique symbol as the name.
    const created = typeof name === "string" ? channels.channel(Symbol(name)) : channels.channel(name);
    Object.defineProperty(created, "name", { value: name, writable: true, enumerable: true });
    if (typeof name === "string" && OF_NODE.test(name)) forward(name, created);
    return created;
  }

  function forward(name: string, to: Channel): void {
    const listener: Listener = (message) => {
      if (runningInstance() === instance) to.publish(message);
    };
    channels.subscribe(name, listener);
    instance.atEnd(() => channels.unsubscribe(name, listener));
  }

  return changedModule(channels, {
    channel,
    hasSubscribers: (name: Name) => own.get(name)?.hasSubscribers ?? false,
    subscribe: (name: Name, listener: Listener) => channel(name).subscribe(listener),
    unsubscribe: (name: Name, listener: Listener) => channel(name).unsubscribe(listener),
    tracingChannel(names: string | object) {
      if (typeof names !== "string") return channels.tracingChannel(names as never);
      const parts = EVENTS.map((event) => [event, channel(`tracing:${names}:${event}`)]);
      return channels.tracingChannel(Object.fromEntries(parts) as never);
    },
  });
}
