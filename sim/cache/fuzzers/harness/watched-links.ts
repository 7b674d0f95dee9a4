/** Network links for a timed cluster. They let a fuzzer set each message's delay, and record the messages sent by operations. */
import { ms } from "@phyxius/clock";
import { createPlacement } from "../../../../src/index.ts";
import { messageTypeOf } from "../../../../src/wire/message-kind.ts";
import { OF_OPERATIONS } from "../model/lost-message.ts";
import { KEY } from "./settings.ts";
import type { TimedOptions } from "./timed-cluster.ts";

export interface Links {
  /** Returns a message's delay in milliseconds. Infinity drops the message. */
  delayOf: (from: string, to: string) => number;
  readonly sent: { readonly from: string; readonly to: string; readonly atMs: number }[];
  readonly connect: NonNullable<TimedOptions["connect"]>;
}

export function createLinks(oneWayMs: number): Links {
  const links: Links = {
    delayOf: () => oneWayMs,
    sent: [],
    connect: (transport, clock) => ({
      ...transport,
      send(to, frame) {
        const [from, atMs] = [transport.self, clock.now().monoMs];
        // With eviction, a node reports its cache hits to the replicas. Those reports are not part of the read.
        const isHitReport = Buffer.from(frame).includes("cache.hits");
        if (!isHitReport && OF_OPERATIONS.test(messageTypeOf(frame) ?? ""))
          links.sent.push({ from, to, atMs });
        const delayMs = links.delayOf(from, to);
        if (delayMs < Infinity) void clock.sleep(ms(delayMs)).then(() => transport.send(to, frame));
      },
    }),
  };
  return links;
}

export function replicasAmong(nodes: readonly string[], replication = 3): readonly string[] {
  return createPlacement({ nodes, replication }).ownersOf(KEY);
}
