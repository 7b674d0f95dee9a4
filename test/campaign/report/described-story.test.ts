import { expect, test } from "vitest";
import { describeDecision } from "../../../sim/campaign/report/run/render-jump.ts";
import { describeStory } from "../../../sim/campaign/report/run/render-story.ts";
import type { StoryStep } from "../../../sim/campaign/explain/causal-past.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { briefData } from "../../../sim/campaign/explain/brief-data.ts";

function lost(event: number, message: string): StoryStep {
  const data = { from: "n1", reason: "loss", message };
  return {
    event,
    timeUs: event * 1000,
    machine: "n2",
    kind: "net.drop",
    activity: "c1#1",
    data,
    reached: null,
  };
}

test("a message that is lost repeatedly is described once, with its count and last time", () => {
  const story = [lost(1, "a"), lost(2, "b"), lost(3, "a"), lost(4, "c"), lost(5, "b"), lost(6, "a")];
  const { steps, leftOut } = describeStory({ story, plan: cachePlan({ operations: [] }) }, ({ data }) =>
    String(data),
  );
  expect(leftOut).toBe(0);
  expect(steps.map(({ step, text }) => [step.event, text])).toEqual([
    [1, "LOST on the way from n1 to n2 (loss): a; 2 more times until 6.000 ms (#6)"],
    [2, "LOST on the way from n1 to n2 (loss): b; once more until 5.000 ms (#5)"],
    [4, "LOST on the way from n1 to n2 (loss): c"],
  ]);
});

test("an explanation collapses three deliveries of one message into one step, but lists two deliveries separately", () => {
  const story = ["a", "b", "a", "b", "a"].map((message, at) => ({
    ...lost(at + 1, message),
    kind: "net.deliver",
  }));
  const { steps } = describeStory({ story, plan: cachePlan({ operations: [] }) }, () => "a request");
  expect(steps.map(({ step, text }) => [step.event, text])).toEqual([
    [1, "n2 receives from n1 a request; 2 more times until 5.000 ms (#5)"],
    [2, "n2 receives from n1 a request"],
    [4, "n2 receives from n1 a request"],
  ]);
});

test("a partition that is among the first steps says when it ends, although its end is not among them", () => {
  const data = { kind: "partition", shape: "halves", left: ["n1"], right: ["n2"] };
  const fault = (event: number, kind: string): StoryStep => ({
    ...lost(event, ""),
    kind,
    machine: null,
    data,
  });
  const losses = Array.from({ length: 12 }, (_, at) => ({ ...lost(at + 3, `m${at}`), priority: at }));
  const story = [{ ...fault(1, "fault.start"), isRequired: true }, fault(2, "fault.stop"), ...losses];
  const { decisive } = describeStory({ story, plan: cachePlan({ operations: [] }) }, () => "a request");
  expect(decisive[0]?.text).toBe("fault begins: partition: n1 | n2; it ends at 2.000 ms");
});

test.each([
  ["net/n1>n2/jitter", "how much longer than others a message from n1 to n2 takes"],
  ["net/n1>n2/cut", "in which pieces n2 reads what n1 has written"],
  ["net/n1>n2/break", "whether the connection from n1 to n2 breaks"],
  ["name/n1/delay", "how long a DNS lookup by n1 takes"],
  ["name/n1/failure", "whether n1 finds a name"],
  ["port/n1", "from which port n1 connects"],
  ["disk/n1/tree", "what a crash leaves on the disk of n1"],
  ["disk/n1/parts", "how much of a replacement file the disk of n1 writes immediately"],
])("the random choice %s is described in words", (site, words) => {
  const choice = {
    identity: `${site} c1#1 0`,
    site,
    activity: "c1#1",
    quantile: 0.5,
    timeUs: 0,
    eventCount: 1,
  };
  const [before, after] = [2, 9].map((failures) => ({ fromUs: 0, runs: 10, failures }));
  if (before === undefined || after === undefined) throw new Error("no odds");
  const jump = { atUs: 1000, before, after, choices: [choice], decisive: choice };
  const noReturn = { odds: [before, after], jump };
  const plan = cachePlan({ operations: [] });
  expect(describeDecision({ noReturn, jumpEvent: null, plan }, () => null)).toContain(
    `with one random choice: ${words}. `,
  );
});

test("shortening a 200-step explanation keeps the first message if it is the only one of its kind", () => {
  const story = Array.from({ length: 200 }, (_, event): StoryStep => ({
    ...lost(event, ""),
    kind: "net.deliver",
    role: "cause",
    data: { from: "n1", message: { kind: event === 0 ? "recovery" : "prepare", event } },
  }));
  const { steps, leftOut } = describeStory({ story, plan: cachePlan() }, () => "a message");
  expect(leftOut).toBeGreaterThan(0);
  expect(steps[0]?.step.event).toBe(0);
});

test.each([
  [0, "n2 keeps all 198 bytes that were not synced", false],
  [5, "n2 LOST the last 5 of 198 bytes that were not synced", true],
])("a crash that loses %i unsynced bytes is a loss of data only if it loses some", (bytes, text, isLoss) => {
  const step = { ...lost(1, ""), kind: "disk.loss", data: { bytes, of: 198 } };
  expect(describeStory({ story: [step], plan: cachePlan() }, () => null).decisive).toMatchObject([
    { text, isLoss },
  ]);
});

test("a step's message keeps only the fields with a value of the counterexample, or that its line or changes name", () => {
  const body = {
    session: [1, 2],
    term: 3,
    view: 4,
    entries: [
      { at: 1, value: "x" },
      { at: 2, value: '"c1:7"' },
    ],
  };
  const step = {
    ...lost(1, ""),
    kind: "net.deliver",
    data: { from: "n1", message: { body } },
    source: { file: "p.ts", line: 1, text: "`term < this.term` was false" },
    changes: [{ variables: ["view=4"] }],
  } as unknown as StoryStep;
  const violation = { invariant: "regular", key: "k", summary: 'found "c1:7"', notes: [], operations: [] };
  const { decisive, steps } = describeStory(
    { story: [step], plan: cachePlan(), violation, valueNames: { "c1:7": "A" } },
    ({ data }) => briefData((data as { body: unknown }).body),
  );
  expect(decisive[0]?.text).toBe(
    "n2 receives from n1 {term=3 view=4 entries=[{value=A}, …]} → n2 has view=4",
  );
  expect(steps[0]?.text).toContain("session=[1, 2]");
});
