import { describe, expect, test } from "vitest";
import { type Behaviour, BehaviourRecorder } from "../../../../sim/engine/run/behaviour/behaviour.ts";

const note = (type: string) => ({ type, operation: null, edge: null, data: null });
const checked = (peer: string, status: string) => ({
  ...note("health"),
  checked: [{ peer, status, latencyMs: 1, meanMs: 1 }],
});

/** Two machines start, one suspects the other, which then crashes. */
function story(one: string, other: string): Behaviour {
  const behaviour = new BehaviourRecorder();
  behaviour.booted(one, 1);
  behaviour.booted(other, 1);
  behaviour.noted(one, checked(other, "healthy"));
  behaviour.faultStarted("crash");
  behaviour.crashed(other);
  behaviour.noted(one, checked(other, "degraded"));
  behaviour.faultStopped("crash");
  behaviour.booted(other, 2);
  return behaviour.result();
}

describe("the behaviour coverage of a run", () => {
  test("does not depend on machine names", () => {
    expect(story("n1", "n2")).toEqual(story("n7", "n3"));
  });

  test("distinguishes a machine's first boot from restarts, but not restarts from each other", () => {
    const [first, second, third] = [1, 2, 3].map((incarnation) => {
      const behaviour = new BehaviourRecorder();
      behaviour.booted("n1", incarnation);
      return behaviour.result().transitions;
    });
    expect(second).not.toEqual(first);
    expect(third).toEqual(second);
  });

  test("has one entry for the crash and one for the change from healthy to degraded", () => {
    expect(story("n1", "n2").features).toEqual(["fault/crash", "state/health healthy>degraded"]);
  });

  test("grows when a write happens during a new partition, but not when the same write is simply made again", () => {
    const calm = new BehaviourRecorder();
    calm.booted("n1", 1);
    calm.noted("n1", note("write"));
    const once = calm.result().transitions.length;
    calm.noted("n1", note("write"));
    expect(calm.result().transitions).toHaveLength(once);
    calm.faultStarted("partition");
    const before = calm.result().transitions.length;
    calm.noted("n1", note("write"));
    expect(calm.result().transitions).toHaveLength(before + 1);
  });

  test("returns to the previous state when a fault ends", () => {
    const behaviour = new BehaviourRecorder();
    behaviour.booted("n1", 1);
    behaviour.noted("n1", note("write"));
    const before = behaviour.result().transitions;
    behaviour.faultStarted("loss");
    behaviour.faultStopped("loss");
    behaviour.noted("n1", note("write"));
    expect(behaviour.result().transitions).toHaveLength(before.length + 2);
  });
});
