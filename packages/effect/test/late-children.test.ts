import { createControlledClock, ms } from "@phyxius/clock";
import { expect, it } from "vitest";
import { runEffect, sleep } from "../src/index.ts";

const never = () => new Promise<never>(() => {});

it("an operation ends even if a leftover loop keeps restarting its interrupted children", async () => {
  const clock = createControlledClock(0);
  let starts = 0;
  const run = runEffect(
    async (context) => {
      const slowToEnd = runEffect(
        (own) => {
          own.defer(() => clock.sleep(ms(50)));
          return never();
        },
        { context },
      );
      slowToEnd.catch(() => {});
      const work = () => {
        starts++;
        return never();
      };
      const keepTrying = async () => {
        for (let attempt = 0; attempt < 10; attempt++) await runEffect(work, { context }).catch(() => {});
      };
      void keepTrying();
      return "done";
    },
    { clock },
  );
  await clock.flush();
  clock.advanceBy(50);
  expect(await run).toBe("done");
  await clock.flush();
  expect(starts).toBe(2);
});

it("an effect that a child's finalizer runs in the parent's context is not interrupted", async () => {
  const clock = createControlledClock(0);
  const steps: string[] = [];
  const run = runEffect(
    async (context) => {
      const child = runEffect(
        (own) => {
          own.defer(async () => {
            await sleep(10).run(context);
            steps.push("cleaned up");
          });
          return never();
        },
        { context },
      );
      child.catch(() => {});
      return "done";
    },
    { clock },
  ).then((value) => steps.push(value));
  await clock.flush();
  clock.advanceBy(10);
  await run;
  expect(steps).toEqual(["cleaned up", "done"]);
});
