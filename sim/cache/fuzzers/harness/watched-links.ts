/** The links of a timed cluster. A fuzzer decides how long each message takes, and sees the messages of operations. */
import { ms } from "@phyxius/clock";
import { createPlacement } from "../../../../src/index.ts";
import { messageTypeOf } from "../../../../src/wire/message-kind.ts";
import { OF_OPERATIONS } from "../model/lost-message.ts";
import { KEY } from "./settings.ts";
import type { TimedOptions } from "./timed-cluster.ts";

export interface Links {
  /** How long a message takes. Infinity loses it. */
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
        // Where values are evicted, a node reports its hits to the replicas. That is no request of the read.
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
