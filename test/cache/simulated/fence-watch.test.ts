import { setImmediate } from "node:timers/promises";
import { createControlledClock } from "@phyxius/clock";
import { describe, expect, test } from "vitest";
import { watchReplicas } from "../../../sim/cache/monitors/quorum-watch.ts";
import { watchStream } from "../../../sim/cache/monitors/stream-watch.ts";
import type { PolicyReply, PolicyRequest } from "../../../src/base/messages.ts";
import type { GatherOptions, PolicyKit } from "../../../src/index.ts";
import type { Operation } from "../../../src/replication/operation.ts";

const REPLICAS = ["n1", "n2"];
const RECORD = { key: "k", version: { counter: 5, node: "n1", incarnation: 1 } };
const DONE: PolicyReply = {
  type: "policy-reply",
  incarnation: 1,
  request: 1,
  requester: 1,
  known: [],
  record: null,
  body: { outcome: "done", version: "5.n1@1" },
};

// A membership change takes two epochs.
describe.each([
  { name: "is fenced after three changes", fenced: "n2", respondedIn: 1, epoch: 7, isAllowed: true },
  { name: "is fenced after two changes", fenced: "n2", respondedIn: 1, epoch: 5, isAllowed: false },
  { name: "stays fenced after a response", fenced: "n2", respondedIn: 7, epoch: 7, isAllowed: false },
  { name: "is inside the fence", fenced: "n3", respondedIn: 1, epoch: 7, isAllowed: false },
])("a write leaves out a replica that $name", ({ fenced, respondedIn, epoch, isAllowed }) => {
  const verdict = isAllowed ? "accepts" : "reports";

  function createNode() {
    const configuration = { epoch: 1, previous: null };
    const replies: (PolicyReply | null)[] = [DONE, DONE];
    const kit = {
      self: "n1",
      fence: { excludes: (node: string) => node === fenced },
      membership: { configuration, ownersOf: () => REPLICAS, isFlushed: () => false },
      placement: { ownersOf: () => REPLICAS },
      gather: () => ({
        ended: "complete",
        epoch: configuration.epoch,
        targets: REPLICAS,
        replies,
        request: { type: "store", request: 1, record: RECORD },
      }),
      hints: {},
      rpc: { awaits: () => false },
      clock: createControlledClock(),
      timing: { graceMs: 1000 },
    } as unknown as PolicyKit;
    return { kit, configuration, replies, reported: [] as string[] };
  }

  test(`the stream watch ${verdict} it`, () => {
    const { kit, configuration, reported } = createNode();
    const watch = watchStream(kit, (text) => void reported.push(text));
    configuration.epoch = respondedIn;
    watch.answered("n2", DONE);
    configuration.epoch = epoch;
    watch.said({ type: "policy", kind: "set", key: "k" } as PolicyRequest, DONE);
    expect(reported).toEqual(isAllowed ? [] : ['n1 acknowledged 5.n1@1 of "k", and did not send it to n2']);
  });

  test(`the quorum watch ${verdict} it`, async () => {
    const { kit, configuration, replies, reported } = createNode();
    const watch = watchReplicas(kit, (text) => void reported.push(text));
    async function writeIn(current: number): Promise<void> {
      configuration.epoch = current;
      watch.gather({} as Operation, { lingers: true } as GatherOptions);
      await setImmediate();
    }
    await writeIn(respondedIn);
    replies[1] = null;
    await writeIn(epoch);
    expect(reported).toEqual(
      isAllowed ? [] : ['n1 wrote 5.n1@1 of "k", and kept nothing for n2, which had not answered'],
    );
  });
});
