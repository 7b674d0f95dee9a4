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
