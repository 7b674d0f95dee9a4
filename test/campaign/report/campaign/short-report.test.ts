import { describe, expect, test } from "vitest";
import { renderIntro } from "../../../../sim/campaign/report/campaign/short/intro.ts";
import { renderShortReport } from "../../../../sim/campaign/report/campaign/short/short-report.ts";
import { plainStyle } from "../../../../sim/campaign/report/text/style.ts";
import type { Operation } from "../../../../sim/engine/contract/history.ts";
import type { Plan } from "../../../../sim/engine/contract/plan.ts";
import { loadScenario } from "../../../../sim/engine/plan/load/load-scenario.ts";
import { compareWith } from "../../../../sim/campaign/search/document/baseline.ts";
import type { CampaignDocument, DocumentRow } from "../../../../sim/campaign/search/document/document.ts";
import { emptyTally, type ProblemKind } from "../../../../sim/campaign/search/tally.ts";
import type { Violation } from "../../../../sim/engine/contract/invariant.ts";

const page = { width: 100, style: plainStyle };

function operation(id: string, kind: "get" | "set", value: string | null, callUs: number): Operation {
  const [client = ""] = id.split("#");
  const machine = client.startsWith("audit-") ? client.slice(6) : "n1";
  const times = { callUs, returnUs: callUs + 1000, deadlineUs: callUs + 9000 };
  return { id, client, machine, kind, key: "k", value, ttlMs: null, ...times, result: "ok", error: null };
}

function problem(name: string, operations: readonly Operation[], seed = 3): ProblemKind<Violation> {
  const example = { invariant: name, key: "k", summary: `${name} broke.`, operations, notes: [] };
  return { name, seedCount: 4, seed, example };
}

function row(
  policy: string,
  violations: readonly ProblemKind<Violation>[],
  scenario = "stormy",
): DocumentRow {
  return {
    scenario,
    policy,
    replication: 3,
    isComplete: true,
    file: `scenarios/${scenario}.yaml`,
    mustHold: policy === "naive" ? [] : ["linearizable"],
    reachable: [],
    tally: { ...emptyTally, seedCount: 20, violatingSeedCount: violations.length > 0 ? 4 : 0, violations },
  };
}

const lost = problem("acknowledged-writes-survive", [
  operation("c1#1", "set", "v", 1_000_000),
  operation("audit-n2#1", "get", null, 9_000_000),
]);

/** @param faults of the plan of whatever is found */
function report(
  rows: readonly DocumentRow[],
  faults: Plan["faults"] = [],
  machines = ["n1", "n2", "n3"],
): string {
  const document: CampaignDocument = {
    kind: "cache-sim campaign",
    version: 1,
    campaign: { identity: "", seeds: { first: 1, last: 20 }, isStrict: false, shard: null },
    isComplete: true,
    stoppedBy: null,
    regressions: { replayed: 0, wrong: [] },
    keptPlans: [],
    rows,
    timings: { workers: 1, elapsedMs: 1, busyMs: [] },
  };
  const plan = { faults, operations: [], cluster: { machines, replication: 3 } } as unknown as Plan;
  const options = {
    document,
    comparison: compareWith(document, null),
    planOf: () => plan,
    storyOf: () => "It storms. More of it.",
    commandOf: ({ seed }: { seed: number }) => `replay ${seed}`,
    pageCommandOf: ({ seed }: { seed: number }) => `open ${seed}`,
    next: [["go on", "what comes next"]] as const,
  };
  return renderShortReport(options, page).join("\n");
}

describe("the short report of a campaign", () => {
  test("tells one failure that was expected, in plain words, and what held under the same faults", () => {
    const faults = [{ kind: "loss", startMs: 2000, endMs: 3000, share: 0.5 }] as unknown as Plan["faults"];
    const text = report([row("naive", [lost]), row("abd", [])], faults);
    expect(text).toBe(`
Under naive, an acknowledged write was lost
  stormy, seed 3: It storms.
  1000.000 to 1001.000 ms  c1 writes v to k through n1         acknowledged
  2000.000 to 3000.000 ms  FAULT loss share 0.5
  9000.000 to 9001.000 ms  the final check reads k through n2  finds nothing
  The whole run, in your browser:
    open 3

Under abd, nothing went wrong in 20 runs with the same faults

  runs                            naive  abd
  in all                             20   20
  nothing went wrong                 16   20
  an acknowledged write was lost      4    -

go on  what comes next`);
  });

  test("begins with what was not expected, and has the command for it", () => {
    const broken = problem("linearizable", lost.example.operations, 9);
    const text = report([row("naive", [lost]), row("abd", [broken])]);
    expect(text).toMatch(/^\n1 UNEXPECTED problem\n\nstormy, abd: linearizable {2}4 of 20 seeds, first 9\n/);
    expect(text).toContain("  replay 9\n");
    expect(text).toMatch(/The first of them, step by step: under abd, .*\n[^]*finds nothing\n[^]* open 9\n/);
    expect(text).not.toContain("Under abd");
  });

  test("names no key for a service that uses none", () => {
    const call: Operation = { ...operation("c1#1", "get", null, 0), kind: "call", f: "buy" };
    const rows = [row("naive", [problem("sold-once", [call])])];
    expect(report(rows)).toContain("c1 asks for buy k through n1");
    expect(report(rows, [], ["n1", "clients"])).toContain("c1 asks for buy through n1");
  });

  test("has no example where nothing failed, and nobody to praise where nobody promised anything", () => {
    expect(report([row("abd", [])])).toMatch(/^\nUnder abd, nothing went wrong in 20 runs\n\n {2}runs/);
    const naive = report([row("naive", [])]);
    expect(naive).not.toContain("Under");
    expect(naive).toMatch(/nothing went wrong +20/);
  });

  test("chooses the example that needs the least explanation", () => {
    const known = [
      lost,
      problem("audit-complete", []),
      problem("replicas-converge", lost.example.operations),
    ];
    expect(report([row("naive", known.toReversed())])).toContain(
      "Under naive, an acknowledged write was lost",
    );
    // An invariant of the user's own has its own words.
    const own = { ...problem("./mine.ts", lost.example.operations), name: "./mine.ts" };
    const rows = [{ ...row("naive", [own]), mustHold: [] }];
    expect(report(rows)).toMatch(/Under naive, \.\/mine\.ts was broken\n.*\n {2}\.\/mine\.ts broke\.\n/);
  });

  test("says which scenarios end too soon, unless it is a policy that left the clients waiting", () => {
    const unasked = (each: DocumentRow): DocumentRow => {
      const operations = { ...each.tally.operations, unasked: 5 };
      return { ...each, tally: { ...each.tally, operations } };
    };
    const [naive, abd] = [row("naive", [lost]), row("abd", [])];
    expect(report([unasked(naive), abd])).not.toContain("the runs end before");
    expect(report([unasked(naive), unasked(abd)])).toContain("\nstormy: the runs end before all operations");
  });

  test("fits the page whatever names there are", () => {
    const policies = Array.from({ length: 12 }, (_, index) => `./policies/of-my-own-${index}.ts`);
    const lines = report(policies.map((policy) => row(policy, [lost]))).split("\n");
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(page.width);
    expect(lines.join("\n")).toMatch(/and \d+ more policies/);
  });
});

test("the introduction says what runs, with which seeds, and what each policy promises", () => {
  const yaml =
    "name: a\nstory: b\ncluster: { machines: 5 }\nfaults: [{ kind: partition, count: 1, lasts: 1s }]\n";
  const loaded = loadScenario(yaml, "a.yaml", { policies: ["naive", "abd"], invariants: [] });
  if (!loaded.ok) throw new Error("the scenario does not load");
  const jobs = ["naive", "abd"].map((policy) => ({ scenario: loaded.value, policy }));
  const promisesOf = ({ policy }: { policy: string }) => (policy === "abd" ? ["linearizable"] : []);
  const text = renderIntro({ jobs, subject: "A cache", seeds: "seeds 7..9", promisesOf }, page).join("\n");
  expect(text).toMatch(/^A cache runs on 5 machines, in virtual time: [^]*partition\./);
  expect(text).toContain(
    "\n1 scenario, seeds 7..9, each under 2 policies:\n  naive  promises nothing\n  abd    promises linearizability",
  );

  const services = { jobs, subject: "./shop.sim.ts", isServices: true, seeds: "seed 1", promisesOf };
  const ofServices = renderIntro(services, page).join(" ");
  expect(ofServices).toMatch(/^\.\/shop\.sim\.ts runs on its own machines, in virtual time/);
  expect(ofServices).not.toContain("every answer is checked");
});
