import { createControlledClock, ms } from "@phyxius/clock";
import { expect, it } from "vitest";
import { type RunContext, effect, runEffect } from "../src/index.ts";

type Work = (context: Pick<RunContext, "scope">) => Promise<never>;

const CHILDREN = {
  function: (work: Work, context: RunContext) => runEffect(work, { context }),
  effect: (work: Work, context: RunContext) => effect(work).run(context),
};

it.each([
  ["function", 0],
  ["function", 50],
  ["effect", 0],
  ["effect", 50],
] as const)(
  "a parent ends after the %s that it interrupts, with %i ms of clean-up",
  async (kind, cleanUpMs) => {
    const clock = createControlledClock(0);
    const work: Work = ({ scope }) => {
      if (cleanUpMs > 0) scope.push(() => clock.sleep(ms(cleanUpMs)));
      return new Promise(() => {});
    };
    const ended: string[] = [];
    const parent = runEffect(
      (context) => void CHILDREN[kind](work, context).catch(() => ended.push("child")),
      { clock },
    ).then(() => ended.push("parent"));
    await clock.flush();
    clock.advanceBy(cleanUpMs);
    await parent;
    expect(ended).toEqual(["child", "parent"]);
  },
);

it("the last event of an interrupted child comes before the finalizers and the last event of its parent", async () => {
  const steps: string[] = [];
  await runEffect(
    (context) => {
      context.defer(() => void steps.push("finalizer"));
      void runEffect(() => new Promise(() => {}), {
        context,
        emit: ({ type }) => steps.push(`child ${type}`),
      });
    },
    { clock: createControlledClock(0), emit: ({ type }) => steps.push(`parent ${type}`) },
  );
  expect(steps.slice(2)).toEqual(["child effect:error", "finalizer", "parent effect:success"]);
});
