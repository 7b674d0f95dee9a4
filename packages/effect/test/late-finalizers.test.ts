import { expect, it } from "vitest";
import { effect } from "../src/index.ts";

it("finalizers pushed after a successful retry run in reverse order when the operation ends", async () => {
  const steps: string[] = [];
  const openPool = effect((env) => {
    env.scope.push((cause) => void steps.push(`pool ${cause}`));
    return { lease: (name: string) => env.scope.push((cause) => void steps.push(`${name} ${cause}`)) };
  });
  const result = await openPool
    .retry({ maxAttempts: 2, baseDelayMs: 0 })
    .flatMap((pool) =>
      effect((env) => {
        pool.lease("first");
        env.scope.push(() => void steps.push("work"));
        pool.lease("second");
        steps.push("used");
      }),
    )
    .unsafeRunPromise();
  expect(result).toEqual({ _tag: "Ok", value: undefined });
  expect(steps).toEqual(["used", "second ok", "work", "first ok", "pool ok"]);
});
