import { createControlledClock, ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import { plant, withKit } from "../../../scenarios/bugs/plant.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { bringingUp } from "../../../sim/cache/monitors/quorum-watch.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import {
  type Cache,
  createCache,
  createInMemoryNetwork,
  messageTypeOf,
  type PolicyKit,
} from "../../../src/index.ts";
import { quorum } from "../../../src/policies/quorum.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

/** What breaks in a run of nodes that were given a kit with this lie. */
async function brokenBy(lie: (kit: PolicyKit) => Partial<PolicyKit>): Promise<readonly string[]> {
  const { planted, sound } = plant(quorum, { policy: withKit(quorum, lie) });
  const checked = invariants.filter(({ name }) => name === "no-contradiction");
  const plan = drawPlan(loadedScenario("partition-heal"), {
    seed: 2,
    policy: quorum.name,
    system: sound,
    invariants: ["no-contradiction"],
  });
  const { violations } = await run(plan, { system: planted, invariants: checked });
  return violations.map(({ summary }) => summary.replace(/^N\d (read|wrote) .* and /, ""));
}

test("a replica that has missed something is brought up to date", async () => {
  expect(await brokenBy(() => ({}))).toEqual([]);
  const unrepaired = await brokenBy(() => ({ handOver: () => 0 }));
  expect(unrepaired[0]).toMatch(/^did not give it to n\d, which had answered without it$/);
  const unkept = await brokenBy(({ hints }) => ({ hints: { ...hints, add: () => true } }));
  expect(unkept[0]).toMatch(/^kept nothing for n\d, which had not answered$/);
});

/** What is notified of a node whose read is answered by one replica after half of the grace. */
async function reportsOfLateAnswer(lie: (kit: PolicyKit) => Partial<PolicyKit>): Promise<readonly string[]> {
  const reported: string[] = [];
  const policy = bringingUp(withKit(quorum, lie), (text) => reported.push(text));
  const clock = createControlledClock({ initialTime: 1_000_000 });
  const network = createInMemoryNetwork({ nodes: ["a", "b", "c"] });
  const timing = { graceMs: 1600, deadlineMs: 1000 };
  const caches = ["a", "b", "c"].map((node) => {
    const transport = network.join(node);
    const send: typeof transport.send = (to, frame) => {
      if (node !== "c" || messageTypeOf(frame) !== "read-reply") transport.send(to, frame);
      else void clock.sleep(ms(timing.graceMs / 2)).then(() => transport.send(to, frame));
    };
    return createCache({ transport: { ...transport, send }, clock, policy, timing, start: "new" });
  });
  await (caches[0] as Cache).get("key");
  await clock.flush();
  clock.advanceBy(timing.graceMs / 2);
  await clock.flush();
  await Promise.all(caches.map((cache) => cache.stop()));
  return reported;
}

test("a node does not act on too late an answer to a read", async () => {
  expect(await reportsOfLateAnswer(() => ({}))).toEqual([]);
  expect(await reportsOfLateAnswer(({ timing }) => ({ timing: { ...timing, graceMs: 60_000 } }))).toEqual([
    "a acted on an answer of c to a read that was over too long ago",
  ]);
});
