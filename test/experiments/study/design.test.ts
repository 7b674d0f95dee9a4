import { describe, expect, test } from "vitest";
import { ratio } from "../../../sim/engine/check/measures/measure.ts";
import type { CellTask } from "../../../sim/experiments/study/cell.ts";
import { reportOn, textOf } from "./given-figures.ts";

const machinesOf = ({ scenario }: CellTask): number => scenario.cluster.machines.length;
const nodes = (machines: number, memory: string) => ({ machines, config: { "max-memory": memory } });

describe("hardware", () => {
  const settings = { huge: nodes(3, "64gb"), many: nodes(5, "1gb"), few: nodes(3, "16gb") };
  const sized = (fields: object) =>
    reportOn({ policies: ["abd"], seeds: 2, settings, bounds: ["messages < 99"], ...fields }, (_, task) => ({
      messages: ratio(10 - machinesOf(task), 1),
    }));

  test("ranks by machines and then by memory, unless the study names its cost", async () => {
    expect((await sized({})).search).toMatchObject({ cheapest: "abd (few)", ties: [] });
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
