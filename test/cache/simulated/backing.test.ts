import { type Clock, createSystemClock } from "@phyxius/clock";
import { beforeEach, expect, test } from "vitest";
import { createBacking } from "../../../sim/cache/monitors/backing.ts";
import type { ClusterView, SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import { forgottenWatch } from "../../../sim/cache/monitors/forgotten-watch.ts";
import { unbackedCopy } from "../../../sim/cache/monitors/unbacked-copy.ts";
import type { NetworkPort } from "../../../sim/engine/world/machines/machine-env.ts";
import { createCodec, type Message } from "../../../src/index.ts";

const codec = createCodec({ frameBytesMax: 10_000 });
const VERSION = { counter: 1, node: "n1", incarnation: 1 };

let monoMs: number;
let clock: Clock;
let hear: (from: string, frame: Uint8Array) => void = () => {};
let network: NetworkPort;
let backing: ReturnType<typeof createBacking>;
beforeEach(() => {
  monoMs = 1000;
  clock = { ...createSystemClock(), now: () => ({ monoMs, wallMs: monoMs }) as never };
  backing = createBacking(() => monoMs);
  network = backing.listenTo({
    self: "n9",
    peers: [],
    send() {},
    onFrame: (receive) => void (hear = receive),
    onReset() {},
  });
  network.onFrame(() => {});
  for (const replica of ["n1", "n2", "n3"])
    send(replica, { type: "watch", request: 1, key: "k", version: VERSION });
});

function send(to: string, message: object): void {
  network.send(to, codec.encode({ incarnation: 5, ...message } as Message, 1));
}

function arrives(from: string, message: object): void {
  const whole: object = { incarnation: 7, requester: 5, known: [], channel: 1, ...message };
  hear(from, codec.encode(whole as Message, 1));
}

function agree(from: string, sequence = 0): void {
  arrives(from, { type: "watch-reply", request: 1, sequence, isWatched: true, remainingMs: null });
}

test("a near-cache entry stops relying on a replica while an invalidation from that replica is still in transit", () => {
  agree("n1");
  agree("n2");
  send("n1", { type: "renew", request: 2 });
  arrives("n1", { type: "renew-reply", request: 2, sequence: 1 });
  expect([...backing.reliedOn("k").keys()]).toEqual(["n2"]);
  arrives("n1", { type: "invalidate", request: 3, key: "other", holder: 5, sequence: 1 });
  expect([...backing.reliedOn("k").keys()]).toEqual(["n1", "n2"]);
});

test("the simulator reports a replica that would not tell a near-cache holder of a change, unless an invalidation is on its way", () => {
  agree("n1", 4);
  const standing = () => ({
    incarnation: 1,
    epoch: 1,
    isChanging: false,
  });
  const nearCopyOf = () => ({ version: VERSION, untilMs: 1200 });
  const problem = (isWatched: boolean, sequence: number) => {
    const watchOf = () => ({ life: 7, channel: 1, sequence, isWatched });
    const nodes: SeenNode[] = [
      { id: "n9", insights: [{ standing, nearCopyOf }], clock, backing, isUp: true },
      { id: "n1", insights: [{ standing }, { watchOf }], clock, backing: null, isUp: true },
    ];
    return forgottenWatch(
      { nodes: new Map(nodes.map((node) => [node.id, node])) } as unknown as ClusterView,
      "k",
    );
  };
  expect(problem(false, 4)).toBe('n1 would not tell n9 if "k" changed, of which that has a near copy');
  // It is on its way, or will be missed.
  expect([problem(true, 4), problem(false, 5)]).toEqual([null, null]);
});

test.each([
  ["the same position", {}, false],
  ["a restart", { incarnation: 8 }, true],
  ["another channel", { channel: 2 }, true],
  ["a missed invalidation", { sequence: 1 }, true],
])("a near copy after two of its three replicas report %s", (_name, position, isUnbacked) => {
  for (const replica of ["n1", "n2", "n3"]) agree(replica);
  monoMs = 1100;
  send("n1", { type: "renew", request: 2 });
  arrives("n1", { type: "renew-reply", request: 2, sequence: 0, ...position });
  arrives("n2", { type: "renew-reply", request: 2, sequence: 0, ...position });
  arrives("n3", { type: "renew-reply", request: 2, sequence: 0 });
  const problem = (untilMs: number) => {
    const members = () => ({ ownersOf: () => ["n1", "n2", "n3"] });
    const insights = [{ members, nearCopyOf: () => ({ version: VERSION, untilMs }) }];
    const nodes = new Map([["n9", { id: "n9", insights, clock, backing, isUp: true }]]);
    return unbackedCopy({ nodes } as unknown as ClusterView, "k", () => 2);
  };
  // The first leases last until 1200 ms, and renewed ones until 1300 ms.
  expect([1200, 1300, 1301].map((untilMs) => problem(untilMs) !== null)).toEqual([false, isUnbacked, true]);
});
