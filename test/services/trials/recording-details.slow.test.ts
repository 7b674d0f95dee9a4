/** The order of independent requests, harmless requests, the unit of amounts and the names in a recording change no verdict. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { expect, test } from "vitest";
import { readDocument } from "../../../sim/campaign/search/document/load-document.ts";
import { cli, emptyFolder, root } from "../../support/cli.ts";
import { defined } from "../../support/defined.ts";
import { amount, firstSeed, sampled } from "../../support/depth.ts";
import { withNonsenseNames } from "../../support/nonsense-names.ts";

type Request = readonly [route: string, body?: Record<string, number>];

interface Bug {
  readonly route: string;
  readonly scenario: string;
  /** The requests of one sequence depend on each other. Different sequences are independent. */
  readonly sequences: readonly (readonly Request[])[];
}

const BUGS: readonly Bug[] = [
  {
    route: "POST /withdrawals",
    scenario: "races",
    sequences: [
      [
        ["POST /deposits", { amount: 2500 }],
        ["POST /withdrawals", { amount: 20 }],
      ],
    ],
  },
  {
    route: "POST /bookings",
    scenario: "races",
    sequences: [[["POST /bookings/1", {}]], [["POST /bookings/2", {}]]],
  },
  {
    route: "POST /transfers",
    scenario: "partial-failures",
    sequences: [[["POST /transfers", { sender: 1, recipient: 2, amount: 5 }]]],
  },
  {
    route: "POST /purchases",
    scenario: "partial-failures",
    sequences: [[["POST /purchases", { amount: 3000 }]]],
  },
];
const HARMLESS: Request[] = [["GET /accounts/1"], ["GET /accounts/2"], ["PUT /preferences", { volume: 7 }]];
const FIELDS = ["amount", "balance", "ledger", "recipient", "revenue", "sender", "tickets", "volume"];

/** Any four consecutive seeds cover both units with both sets of names. */
function detailsOf({ sequences }: Bug, seed: number) {
  const orders = fc.subarray(HARMLESS).chain((added) => {
    const all = [...sequences, ...added.map((request) => [request])];
    return fc.shuffledSubarray(all, { minLength: all.length });
  });
  const [order] = fc.sample(orders, { seed, numRuns: 1, unbiased: true });
  return { requests: defined(order).flat(), unit: seed % 2 === 1 ? 100 : 1, isRenamed: seed % 4 < 2 };
}

function entryOf([route, body]: Request, unit: number) {
  const [method, path] = route.split(" ");
  const mimeType = "application/json";
  const headers = [{ name: "content-type", value: mimeType }];
  const text = JSON.stringify(body, (name, value: unknown) =>
    name === "amount" ? Number(value) * unit : value,
  );
  return {
    request: {
      method,
      url: `http://localhost${path}`,
      headers,
      ...(body && { postData: { mimeType, text } }),
    },
    response: { status: 200, headers, content: { mimeType, text: "{}" } },
  };
}

const CASES = Array.from({ length: amount(1, 12) }, (_, at) => firstSeed + at).flatMap((seed) =>
  sampled(BUGS, 3).flatMap((bug) => ["buggy", "fixed"].map((variant) => ({ ...bug, variant, seed }))),
);

test.each(CASES)("$route, $variant, seed $seed", async ({ variant, seed, ...bug }) => {
  const details = detailsOf(bug, seed);
  const { requests, unit, isRenamed } = details;
  const { cwd, rename } = withNonsenseNames(join(root, "test/fixtures/wallet"), {
    also: FIELDS,
    keepsNames: !isRenamed,
  });
  const server = join(cwd, "server.mjs");
  writeFileSync(server, readFileSync(server, "utf8").replace("UNIT = 1;", `UNIT = ${unit};`));
  const entries = requests.map((request) => entryOf(request, unit));
  writeFileSync(join(cwd, "session.har"), rename(JSON.stringify({ log: { entries } })));

  const reports = emptyFolder();
  const report = join(reports, "report.json");
  const args = [
    "run",
    bug.scenario,
    "--system",
    "./wallet.sim.ts",
    "--variant",
    variant,
    "--workers",
    "1",
    "--fail-fast",
  ];
  const { code, stdout, stderr } = await cli([...args, "--reports", reports, "--output", `json=${report}`], {
    cwd,
  });
  const context = `${JSON.stringify(details)}\n${stdout}${stderr}`;
  expect(code, context).toBe(variant === "buggy" ? 1 : 0);
  if (variant === "buggy")
    expect(readDocument(report).findings?.[0]?.summary, context).toContain(rename(bug.route));
  else expect(stdout, context).toMatch(/^(?:Races|Partial failures): tried ([1-9]\d*) of \1 /m);
});
