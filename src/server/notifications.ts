/**
 * Keyspace notifications. The node that runs a command publishes its events, so all nodes must share the same
 * flags.
 */
import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import { after } from "../base/timers.ts";
import type { Cache } from "../node/cache.ts";
import { replicaOf } from "../node/replica.ts";
import { databaseOf } from "./databases.ts";
import type { Messages } from "./messages.ts";
import { EVENT_FLAGS, type KeyEvent, parseFlags } from "./notification-flags.ts";
import { askOthers } from "./other-nodes.ts";
import { bytesOf, clientKeyOf, type Text, textOf } from "./text.ts";

export interface Notifications {
  /** The current flags, as normalized by `parseFlags`. */
  flags(): string;
  /** Sets this node's flags. If none are given, it adopts the flags of its peers. */
  start(flags: string | undefined): void;
  /** Sets the flags on this node and on every peer that responds. */
  configure(flags: string): Promise<void>;
  wants(event: KeyEvent): boolean;
  publish(database: number, key: string, events: readonly KeyEvent[]): void;
  /** The number of values that have expired on this node, whether or not a notification was published. */
  expired(): number;
  stop(): void;
}

/** The topic of requests between nodes. The body is the new flags, or null to query the current flags. */
const TOPIC = "notify-keyspace-events";
/**
 * How often to sweep for expired values while `expired` events are enabled. The node's regular sweep is much
 * less frequent.
 */
const SWEEP_MS = 100;

export function createNotifications(
  cache: Cache,
  clock: Clock,
  messages: Pick<Messages, "publish">,
): Notifications {
  let flags = "";
  let isSet = false;
  let expired = 0;
  let sweeping: TimerHandle | null = null;
  const replica = replicaOf(cache);

  function setFlags(text: string): void {
    flags = parseFlags(text) ?? flags;
    isSet = true;
    sweepAfter(SWEEP_MS);
  }

  function sweepAfter(delayMs: number): void {
    sweeping?.cancel();
    if (replica === null || !wants("expired")) return;
    sweeping = after(inBackground(clock), delayMs, () => sweepAfter(replica.freeExpired() ? 1 : SWEEP_MS));
  }

  const wants = (event: KeyEvent): boolean => flags !== "" && flags.includes(EVENT_FLAGS[event]);

  function send(channel: Text, message: Text): void {
    // Ignore a failure to publish: notifications are delivered at most once, and the command has succeeded
    // either way.
    messages.publish("channels", channel, message).catch(() => {});
  }

  function publish(database: number, key: string, events: readonly KeyEvent[]): void {
    if (flags === "") return;
    const name = clientKeyOf(key);
    for (const event of events.filter(wants)) {
      if (flags.includes("K"))
        send(textOf(Buffer.concat([`__keyspace@${database}__:`, name].map(bytesOf))), event);
      if (flags.includes("E")) send(`__keyevent@${database}__:${event}`, name);
    }
  }

  async function adopt(): Promise<void> {
    const found = (await askOthers(cache, TOPIC, null)).find((answer) => typeof answer === "string");
    if (found !== undefined && !isSet) setFlags(found);
  }

  const endLosses = replica?.watchLosses({
    onLoss({ cause, named }) {
      if (cause === "expired") expired++;
      return wants(cause) && databaseOf(named.namespace) !== null;
    },
    announce: ({ cause, named }) => publish(databaseOf(named.namespace) as number, named.key, [cause]),
  });
  const endAnswers = cache.onAsk(TOPIC, (body) => {
    if (typeof body === "string") setFlags(body);
    return isSet ? flags : null;
  });

  return {
    flags: () => flags,
    start(given) {
      // Adopting the peers' flags fails only if this node stops meanwhile, so the error is ignored.
      if (given === undefined) adopt().catch(() => {});
      else setFlags(given);
    },
    async configure(given) {
      setFlags(given);
      await askOthers(cache, TOPIC, given);
    },
    wants,
    publish,
    expired: () => expired,
    stop() {
      setFlags("");
      endLosses?.();
      endAnswers();
    },
  };
}
