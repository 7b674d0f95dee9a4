import { describe, expect, test } from "vitest";
import { ratio, value } from "../../../sim/engine/check/measures/measure.ts";
import type { CellTask } from "../../../sim/experiments/study/cell.ts";
import { decisionPlots } from "../../../sim/experiments/report/study/decision-plot.ts";
import { reportOn, textOf } from "./given-figures.ts";

const machinesOf = ({ scenario }: CellTask): number => scenario.cluster.machines.length;
const nodes = (machines: number, memory: string) => ({ machines, config: { "max-memory": memory } });

describe("hardware", () => {
  const settings = { huge: nodes(3, "64gb"), many: nodes(5, "1gb"), few: nodes(3, "16gb") };
  const sized = (fields: object) =>
    reportOn(
      { policies: ["abd"], seeds: 2, settings, bounds: ["messages < 99"], cost: undefined, ...fields },
      (_, task) => ({
        messages: ratio(10 - machinesOf(task), 1),
      }),
    );

  test("ranks nothing unless the study states a cost", async () => {
    const unranked = await sized({});
    expect(unranked.search).toMatchObject({
      cheapest: null,
      recommended: ["abd (huge)", "abd (many)", "abd (few)"],
    });
    expect(textOf(unranked)).toContain(
      "meet all bounds. The study states no cost, so it does not rank them.",
    );
    expect((await sized({ cost: "messages" })).search?.cheapest).toBe("abd (many)");
  });

  test("ranks by the price for a month", async () => {
    const report = await sized({ prices: { machine: 20, gigabyte: "$3.50" } });
    expect(report.search?.candidates.map((each) => each.monthlyDollars)).toEqual([732, 117.5, 228]);
    expect(textOf(report)).toContain("abd (many) is the cheapest that meets all bounds: $117.50 a month");
  });

  test("cannot price memory that has no limit", async () => {
    await expect(sized({ settings: undefined, prices: { gigabyte: 3 } })).rejects.toThrow("memory limit");
  });
});

test("a cost without bounds recommends the cheapest candidate after a few seeds", async () => {
  const report = await reportOn({ seeds: undefined, faults: undefined }, () => ({}));
  expect(report.search).toMatchObject({ recommended: ["quorum"], isConfirmed: true });
  expect(report.seeds).toBe(3);
  expect(textOf(report)).toContain("quorum is the cheapest: 5 messages per operation.");
  expect(textOf(report)).not.toContain("meets all bounds");
});

test.each([{ cost: "write-mean" }, { measures: ["write-mean"] }, { bounds: ["write-mean < 5ms"] }])(
  "an unknown measure in %j names the nearest ones, their list and studies as code",
  async (fields) => {
    await expect(reportOn(fields, () => ({}))).rejects.toThrow(/write-p50.*explore --measures.*as code/s);
  },
);

describe("required guarantees", () => {
  const policies = ["quorum(read=1,write=1)", "async-primary", "quorum", "abd"];
  const requiring = (name: string, scenario = {}) =>
    reportOn({ policies, scenario, guarantees: [name], seeds: 2 }, () => ({}));

  test.each([
    ["linearizable", "abd"],
    ["acknowledged-writes-survive", "quorum"],
  ])("%s selects %s, although no run shows a violation", async (name, winner) => {
    const report = await requiring(name);
    expect(report.search?.cheapest).toBe(winner);
    expect(textOf(report)).toContain(`is excluded: it does not guarantee ${name}`);
  });

  test("must be known and checked", async () => {
    await expect(requiring("linearisable")).rejects.toThrow("linearizable");
    await expect(requiring("regular", { invariants: ["no-thin-air"] })).rejects.toThrow("no run would check");
  });
});

describe("a range of seeds", () => {
  const upTo = (seeds: string) =>
    reportOn(
      { policies: ["naive", "quorum"], bounds: ["availability >= 99.9%"], seeds },
      (_, { policy }) => ({
        availability: ratio(policy === "naive" ? 50 : 100, 100),
      }),
    );

  test("goes only to open candidates, and only until they are decided", async () => {
    // 0.999^n falls below 2.5% at 3,688 requests, which is 37 seeds.
    const report = await upTo("5..1000");
    expect(report.rows.map(({ seeds = report.seeds }) => seeds)).toEqual([5, 40]);
    expect(report.search?.candidates[1]?.confirmation).toMatchObject({ firstSeed: 41, result: "confirmed" });
    expect(report.rows[1]?.differences[report.measures.indexOf("availability")]?.value).toBe(0.5);
  });

  test("ends undecided at its maximum, and estimates the seeds needed unless the run was quick", async () => {
    const report = await upTo("5..12");
    expect(textOf(report)).toMatch(/12 seeds are too few.*About (?:3[7-9]|4\d) seeds/s);
    expect(textOf({ ...report, isQuick: true })).not.toContain("About");
  });
});

describe("a range of a setting", () => {
  const MACHINES = { lowest: "cluster.machines", from: 3, to: 12 };
  const finding = (find: object, isGood: (task: CellTask, seed: number) => boolean, fields = {}) =>
    reportOn(
      { policies: ["quorum"], bounds: ["failover-gap < 150ms"], seeds: 2, find, ...fields },
      (seed, task) => ({
        "failover-gap": value(isGood(task, seed) ? 100 : 200),
      }),
    );

  test("finds the only good value, shows its neighbour, and tries nothing beyond it", async () => {
    const report = await finding(MACHINES, (task) => machinesOf(task) === 5, { seeds: undefined });
    expect(report.rows.map(({ seeds = report.seeds }) => seeds)).toEqual([3, 3, 20]);
    expect(textOf(report)).toContain(
      "**quorum meets all bounds with cluster.machines = 5. It does not with 4,",
    );
    expect(decisionPlots(report)[0]?.xTicks.map(([, text]) => text)).toEqual(["3", "4", "5"]);
  });

  test("goes on if fresh seeds refute a value", async () => {
    const { search } = await finding(MACHINES, (task, seed) => machinesOf(task) > 3 || seed < 4);
    expect(search?.cheapest).toBe("quorum (machines=4)");
  });

  test("says if no value or the very first one meets the bounds", async () => {
    expect(textOf(await finding(MACHINES, () => false))).toContain("None of the 10 tried values");
    expect(textOf(await finding(MACHINES, () => true))).toContain("widen the range");
  });

  test("does not suggest values below zero", async () => {
    const text = textOf(
      await finding({ lowest: "network.loss", from: "0%", to: "4%", step: "2%" }, () => true),
    );
    expect(text).toContain("meets all bounds with network.loss = 0%.");
    expect(text).not.toContain("widen the range");
  });

  test("the report says that message loss does not apply to the clients' calls", async () => {
    const textWith = async (network: object) =>
      textOf(await reportOn({ scenario: { network }, seeds: 2 }, () => ({})));
    expect(await textWith({ loss: "5%" })).toContain("Only messages between machines are lost");
    expect(await textWith({})).not.toContain("are lost");
  });

  const tried = async (find: object, fields = {}) =>
    (await finding(find, () => false, fields)).policies
      .map((name) => /=([\d.]+)/.exec(name)?.[1])
      .map(Number);

  test("takes its steps from the type of the setting, however the ends are written", async () => {
    const deadlines = (from: string) => tried({ lowest: "workload.deadline", from, to: "2s" });
    const seconds = await deadlines("1s");
    expect(seconds).toHaveLength(21);
    expect(seconds.map((each) => Math.round(1000 * each))).toEqual(await deadlines("1000ms"));
    expect(await tried({ lowest: "config.max-memory", from: "1mb", to: "2mb" })).toHaveLength(21);
    expect(await tried({ ...MACHINES, to: 6 })).toEqual([3, 4, 5, 6]);
    const loss = { highest: "network.loss", from: 0, to: 1 };
    const { search } = await finding(loss, ({ scenario }) => scenario.network.loss < 0.42);
    expect(search?.cheapest).toBe("quorum (loss=0.4)");
  });

  test.each([
    { least: 46, most: 48, rates: [20, 40, 45, 47.5, 50, 60], cheapest: "abd (rate=47.5/s)" },
    { least: 48, most: 46, rates: [20, 40, 45, 47.5, 50, 60, 80], cheapest: null },
  ])("looks only between neighbours that miss different bounds: $least to $most", async (each) => {
    const find = { lowest: "workload.rate", from: "20/s", to: "80/s", step: "20/s" };
    const bounds = [`messages > ${each.least}`, `messages < ${each.most}`];
    const { search, policies } = await reportOn({ policies: ["abd"], find, bounds, seeds: 2 }, (_, task) => ({
      messages: ratio(Number(task.scenario.workload.rate?.perSecond), 1),
    }));
    expect(policies).toEqual(each.rates.map((rate) => `abd (rate=${rate}/s)`));
    expect(search?.cheapest).toBe(each.cheapest);
  });

  test("does not call an undecided neighbour a miss", async () => {
    const report = await reportOn(
      { policies: ["abd"], find: MACHINES, seeds: 2, bounds: ["availability > 99%"] },
      (_, task) => ({
        availability: machinesOf(task) === 3 ? ratio(9, 9) : ratio(999, 999),
      }),
    );
    expect(textOf(report)).toContain("cluster.machines = 4. A lower value may do so too");
  });

  test("prefers more nodes if they cost less", async () => {
    const fields = {
      settings: { large: nodes(3, "8gb"), small: nodes(3, "2gb") },
      prices: { gigabyte: 1 },
      cost: undefined,
    };
    const holds = (task: CellTask) =>
      machinesOf(task) * Number(task.scenario.configuration?.nodeOptions?.limits?.["bytesMax"]) >=
      10 * 2 ** 30;
    expect((await finding(MACHINES, holds, fields)).search?.cheapest).toBe("quorum (small, machines=5)");
  });

  test.each<[string, object, (task: CellTask) => boolean]>([
    [
      "rate=30/s",
      { highest: "workload.rate", from: "10/s", to: "50/s", step: "10/s" },
      ({ scenario }) => Number(scenario.workload.rate?.perSecond) < 35,
    ],
    [
      "deadline=750ms",
      { lowest: "workload.deadline", from: "250ms", to: "2s", step: "250ms" },
      ({ scenario }) => scenario.workload.deadlineMs > 600,
    ],
    [
      "max-memory=4mb",
      { lowest: "config.max-memory", from: "1mb", to: "1gb" },
      ({ scenario }) => Number(scenario.configuration?.nodeOptions?.limits?.["bytesMax"]) > 4e6,
    ],
    [
      "lasts=2s",
      { highest: "faults.0.lasts", from: "1s", to: "3s" },
      ({ scenario }) => JSON.stringify(scenario.faults).includes('"min":2000,"max":2000'),
    ],
    ["read=2", { lowest: "policy.read", from: 1, to: 3 }, ({ policy }) => policy !== "quorum(read=1)"],
  ])("finds %s", async (expected, find, isGood) => {
    expect((await finding(find, isGood)).search?.cheapest).toContain(`(${expected})`);
  });

  test.each([
    [{ lowest: "cluster.machnes" }, /find.lowest.*machines/],
    [{ lowest: "policy.read" }, /from 1 to/],
    [{ highest: "workload.rate" }, /either lowest or highest/],
    [{ to: 2 }, /less than to/],
    [{ to: "9s" }, /same kind of unit/],
    [{ step: 0 }, /more than 100 values/],
    [{ from: "few" }, /expected a number/],
  ])("rejects %j", async (change, message) => {
    await expect(finding({ ...MACHINES, ...change }, () => true)).rejects.toThrow(message);
  });
});
