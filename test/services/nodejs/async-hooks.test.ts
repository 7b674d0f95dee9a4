import { expect, test } from "vitest";
import { createAsyncHooks } from "../../../sim/services/nodejs/async-hooks.ts";
import type { ProgramInstance } from "../../../sim/services/nodejs/program-instance.ts";

// Node keeps each storage that is in use, and each makes all promises of the process dearer.

test("a program's AsyncLocalStorage is cleared when the program ends", () => {
  const ends: (() => void)[] = [];
  const instance: Pick<ProgramInstance, "atEnd"> = { atEnd: (work) => ends.push(work) };
  const { AsyncLocalStorage } = createAsyncHooks(instance as ProgramInstance);
  const requests = new AsyncLocalStorage<string>();
  requests.run("one", () => {
    expect(requests.getStore()).toBe("one");
    for (const end of ends) end();
    expect(requests.getStore()).toBeUndefined();
  });
  expect(AsyncLocalStorage.name).toBe("AsyncLocalStorage");
});
