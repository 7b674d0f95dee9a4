import { describe, expect, it, vi } from "vitest";
import { createListenerList } from "@phyxius/clock/listener-list";

function withLog() {
  const log: string[] = [];
  const list = createListenerList<string>((error, event) => log.push(`${String(error)} at ${event}`));
  const hear = (name: string) => (event: string) => void log.push(`${name} ${event}`);
  return { list, log, hear };
}

describe("a listener list", () => {
  it("notifies listeners in registration order", () => {
    const { list, log, hear } = withLog();
    for (const name of ["a", "b", "c"]) list.add(hear(name));
    list.notify("x");
    expect(log).toEqual(["a x", "b x", "c x"]);
    expect(list.size).toBe(3);
  });

  it("notifies a listener once even if it was added twice", () => {
    const { list, log, hear } = withLog();
    const a = hear("a");
    list.add(a);
    list.add(hear("b"));
    list.add(a);
    list.notify("x");
    expect(log).toEqual(["a x", "b x"]);
  });

  it("keeps a re-added listener when its old remove function is called again", () => {
    const { list, log, hear } = withLog();
    const a = hear("a");
    const removeFirst = list.add(a);
    removeFirst();
    list.add(a);
    removeFirst();
    list.notify("x");
    expect(log).toEqual(["a x"]);
  });

  it("skips listeners that are added or removed while an event is being delivered", () => {
    const { list, log, hear } = withLog();
    list.add((event) => {
      log.push(`a ${event}`);
      list.add(hear("newcomer"));
      removeB();
      removeA();
    });
    const removeA = list.add(hear("unused"));
    const removeB = list.add(hear("b"));
    list.add(hear("c"));
    list.notify("x");
    expect(log).toEqual(["a x", "c x"]);
    log.length = 0;
    list.notify("y");
    expect(log).toEqual(["a y", "c y", "newcomer y"]);
  });

  it("continues after a listener throws or rejects, and reports each error with its event", async () => {
    const { list, log, hear } = withLog();
    list.add(() => {
      throw new Error("thrown");
    });
    list.add(() => Promise.reject(new Error("rejected")));
    list.add(hear("c"));
    list.notify("x");
    expect(log).toEqual(["Error: thrown at x", "c x"]);
    await vi.waitFor(() => expect(log).toHaveLength(3));
    expect(log[2]).toBe("Error: rejected at x");
  });
});
