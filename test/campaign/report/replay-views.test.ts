import assert from "node:assert/strict";
import { beforeAll, describe, expect, test } from "vitest";
import { plainPage } from "../../../sim/campaign/report/text/page.ts";
import {
  eventProblem,
  renderAround,
  renderJournals,
  renderState,
  renderUntil,
} from "../../../sim/campaign/report/run/replay-views.ts";
import { renderTraceDifference } from "../../../sim/campaign/report/run/trace-difference.ts";
import { causeChain, consequences } from "../../../sim/engine/trace/causality.ts";
import type { Replay } from "../../../sim/engine/trace/replay.ts";
import { replayCache } from "../../support/cache-plan.ts";
import { splitPlan } from "../../support/failing-page.ts";

let replayed: Replay;
let deliver: number;
beforeAll(async () => {
  replayed = await replayCache(splitPlan());
  deliver = replayed.events.findIndex(({ kind, activity }) => kind === "net.deliver" && activity === "c1#1");
});

describe("partial views of a replay", () => {
  test("renderUntil ends with the given event", () => {
    const lines = renderUntil(replayed, deliver, plainPage);
    expect(lines).toHaveLength(deliver + 2);
    expect(lines.at(-1)).toContain(`#${deliver} `);
  });

  test("renderAround marks the given event and its causes", () => {
    const lines = renderAround(replayed, deliver, plainPage);
    expect(lines.filter((line) => line.startsWith("> "))).toEqual([expect.stringContaining(`#${deliver} `)]);
    const { cause = -1 } = replayed.events[deliver] ?? {};
    expect(lines.find((line) => line.startsWith("| ") && line.includes(`#${cause} `))).toBeDefined();
  });

  test("renderState shows a machine's state and what the event changed", () => {
    const { machine } = replayed.events[deliver] ?? {};
    const text = renderState(replayed, machine ?? "", deliver, plainPage).join("\n");
    expect(text).toMatch(/records.*"value":"before"/);
    expect(text).toMatch(/What the event changed\n.*records\.k {2}nothing -> /);
    const crash = replayed.events.findIndex(({ kind }) => kind === "machine.crash");
    expect(renderState(replayed, "n2", crash, plainPage).join("\n")).toContain("the machine is down");
  });

  test("renderJournals shows every audit log entry of every machine", () => {
    const lines = renderJournals(replayed, plainPage);
    const entries = replayed.events.filter(({ kind }) => kind === "journal");
    expect(lines.filter((line) => line.includes(" journal "))).toHaveLength(entries.length);
  });

  test("an event index out of range is reported with the valid range", () => {
    expect(eventProblem("--until", 5, 6)).toBeNull();
    expect(eventProblem("--until", 6, 6)).toBe("--until: there is no event 6; this trace has events 0 to 5");
    expect(eventProblem("--until", 0, 0)).toContain("no events");
  });
});

describe("causeChain and consequences", () => {
  test("agree: one event is among another's causes exactly when the other is among its consequences", () => {
    const { events } = replayed;
    for (const { index } of events.slice(0, 60)) {
      const after = new Set(consequences(events, index).map((event) => event.index));
      for (const other of events) {
        const led = causeChain(events, other.index).some((event) => event.index === index);
        assert.equal(led, other.index === index || after.has(other.index));
      }
    }
  });
});

describe("the diff of two traces", () => {
  test("shows the first differing event and its consequences, or says that they are identical", async () => {
    const plan = splitPlan();
    const operations = plan.operations.map((operation) =>
      operation.id === "c1#1" ? { ...operation, input: { value: "other" } } : operation,
    );
    const other = await replayCache({ ...plan, operations });
    const side = (name: string, { outcome, ...rest }: Replay) => ({
      name,
      trace: { ...rest, plan: outcome.plan, code: "1", node: "2" },
    });
    const lines = renderTraceDifference(side("a", replayed), side("b", other), plainPage);
    const call = replayed.events.findIndex(({ kind }) => kind === "client.call");
    expect(lines.join("\n")).toContain(`event #${call} is the first that differs`);
    expect(lines.join("\n")).toContain("the plans are not the same");
    expect(
      lines.find((line) => /^In the trace "a", event #[\d,]+ led to [\d,]+ later events/.test(line)),
    ).toBeDefined();
    const same = renderTraceDifference(side("a", replayed), side("b", replayed), plainPage);
    expect(same.at(-1)).toContain("the traces are identical");
  });
});
