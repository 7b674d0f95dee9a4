import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { XmlDocument, XsdValidator } from "libxml2-wasm";
import { format } from "prettier";
import { type FinalResults, Parser } from "tap-parser";
import { describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { casesOf } from "../../../../sim/campaign/report/campaign/cases.ts";
import { junitXml } from "../../../../sim/campaign/report/campaign/junit.ts";
import { markdownSummary } from "../../../../sim/campaign/report/campaign/markdown.ts";
import { renderOutput } from "../../../../sim/campaign/report/campaign/outputs.ts";
import { type Checkout, placedFindings } from "../../../../sim/campaign/report/campaign/placed-findings.ts";
import { tapText } from "../../../../sim/campaign/report/campaign/tap.ts";
import { campaignVerdict } from "../../../../sim/campaign/report/campaign/verdict.ts";
import { runCampaign } from "../../../../sim/campaign/search/campaign.ts";
import { groupFindings } from "../../../../sim/campaign/search/finding-groups.ts";
import { expectedViolations } from "../../../../sim/engine/registry/expected-violations.ts";
import { type Shard, seedsOfShard } from "../../../../sim/engine/registry/job.ts";
import { compareWith } from "../../../../sim/campaign/search/document/baseline.ts";
import { documentSchema } from "../../../../sim/campaign/search/document/document-schema.ts";
import { documentText } from "../../../../sim/campaign/search/document/document-text.ts";
import {
  type CampaignDocument,
  type DocumentRow,
  documentOf,
  type KeptPlan,
} from "../../../../sim/campaign/search/document/document.ts";
import type { JobIdentity } from "../../../../sim/campaign/search/document/identity.ts";
import { DocumentError, readDocument } from "../../../../sim/campaign/search/document/load-document.ts";
import { mergeDocuments } from "../../../../sim/campaign/search/document/merge-documents.ts";
import { shardsOf } from "../../../../sim/campaign/search/document/shards.ts";
import type { ProblemKind } from "../../../../sim/campaign/search/tally.ts";
import { packageVersion } from "../../../../sim/engine/files/package-files.ts";
import { defined } from "../../../support/defined.ts";
import { invariants, systems, toyScenario, localExecutor } from "../../search/toy-harness.ts";

const SCHEMA = join(import.meta.dirname, "../../../../docs/schemas/campaign.schema.json");
const checkout: Checkout = { pathOf: (file) => file, lineLength: () => 0 };
const seeds = { first: 1, last: 8 };
const scenario = toyScenario("one");
const jobs = ["throwing", "promising"].map((policy) => ({ scenario, policy, file: "one, two:.yaml" }));

async function documentFor(shard: Shard | null): Promise<CampaignDocument> {
  const slice = (shard === null ? null : seedsOfShard(seeds, shard)) ?? seeds;
  const report = await runCampaign({ jobs, seeds, slice, executor: localExecutor() });
  return documentOf(report, {
    jobs,
    isStrict: false,
    shard,
    regressions: { replayed: 0, wrong: [] },
    keptPlans: [],
    invariants,
    isExpected: expectedViolations({ systems, invariants }, false),
    systems,
  });
}

function textWithoutTimings(document: CampaignDocument): string {
  return documentText({ ...document, timings: { workers: 0, elapsedMs: 0, busyMs: [] } });
}

const xsd = XsdValidator.fromDoc(
  XmlDocument.fromString(readFileSync(join(import.meta.dirname, "../../../support/junit.xsd"), "utf8")),
);

/** As it was written before fingerprints were taken. */
function withoutShape<Example>(problem: ProblemKind<Example>): ProblemKind<Example> {
  const { shape: _, ...others } = problem;
  return others;
}

/** What JUnit's schema has against a report. */
function xsdProblems(xml: string): string[] {
  const document = XmlDocument.fromString(xml);
  try {
    xsd.validate(document);
    return [];
  } catch (error) {
    return [String(error)];
  } finally {
    document.dispose();
  }
}

function readTap(text: string): FinalResults {
  let results: FinalResults | null = null;
  const parser = new Parser({ strict: true }, (final) => (results = final));
  parser.end(text);
  if (results === null) throw new Error("the parser came to no end");
  return results;
}

const whole = await documentFor(null);
const shards: { file: string; document: CampaignDocument }[] = [];
// One after the other: during a run nothing else may go on in its thread.
for (const index of [1, 2, 3]) {
  shards.push({ file: `${index}.json`, document: await documentFor({ index, count: 3 }) });
}

describe("merging the reports of shards", () => {
  test("gives the same report as an unsharded run, in any order", () => {
    expect(textWithoutTimings(mergeDocuments(shardsOf(shards)))).toBe(textWithoutTimings(whole));
    expect(textWithoutTimings(mergeDocuments(shardsOf(shards.toReversed())))).toBe(textWithoutTimings(whole));
  });

  test("gives a partial report that names a missing shard", () => {
    const [one, , three] = shards as [(typeof shards)[0], (typeof shards)[0], (typeof shards)[0]];
    const merged = mergeDocuments(shardsOf([one, three]));
    expect(merged).toMatchObject({ isComplete: false, stoppedBy: "signal", missingShards: [2] });
    const seedsOf = ({ rows }: CampaignDocument): number => rows[0]?.tally.seedCount ?? 0;
    expect(seedsOf(merged)).toBe(seedsOf(one.document) + seedsOf(three.document));
    expect(markdownSummary(merged, compareWith(merged, null))).toContain("and no report of shard 2");
  });

  test.each(["html", "markdown", "json"] as const)(
    "gives a report in %s that names the cache-sim version",
    (format) => {
      const merged = mergeDocuments(shardsOf(shards));
      const text = renderOutput(format, merged, compareWith(merged, null), { linkOf: () => null, checkout });
      expect(text).toContain(`cache-sim ${packageVersion()}`);
    },
  );

  test("counts a shard that ran twice only once, using its complete report", () => {
    const [one, two, three] = shards as [(typeof shards)[0], (typeof shards)[0], (typeof shards)[0]];
    const [row] = two.document.rows;
    // The job was killed in its first scenario, and started again.
    const killed = {
      ...two.document,
      isComplete: false,
      stoppedBy: "signal" as const,
      rows: [row as DocumentRow],
    };
    const before = { file: "killed", document: killed };
    for (const given of [
      [one, two, before, three],
      [before, three, one, two],
    ]) {
      const found = shardsOf(given);
      expect(found.repeats).toEqual([{ index: 2, used: two, unused: before, isContradiction: false }]);
      expect(textWithoutTimings(mergeDocuments(found))).toBe(textWithoutTimings(whole));
    }
  });

  test("flags two complete reports of one shard that differ in more than timings", () => {
    const [one] = shards as [(typeof shards)[0]];
    const again = { ...one.document, timings: { workers: 9, elapsedMs: 9, busyMs: [] } };
    const other = {
      ...again,
      rows: again.rows.map((row) => ({ ...row, tally: { ...row.tally, eventCount: 1 } })),
    };
    const contradicts = (document: CampaignDocument): boolean | undefined =>
      shardsOf([one, { file: "again", document }]).repeats[0]?.isContradiction;
    expect(contradicts(again)).toBe(false);
    expect(contradicts(other)).toBe(true);
  });

  test("rejects reports of different campaigns, naming the difference, and unsharded reports", () => {
    const [one, two, three] = shards as [(typeof shards)[0], (typeof shards)[0], (typeof shards)[0]];
    const { campaign } = two.document;
    const [job] = campaign.jobs as [JobIdentity];
    const identity = "another";
    const mistakes: [Partial<CampaignDocument["campaign"]>, string][] = [
      [
        { identity, seeds: { first: 3, last: 10 } },
        "seeds 3..10, not 1..8; `--seeds TEXT:N` draws the same on every machine",
      ],
      [{ identity, isStrict: true }, "with --strict"],
      [{ identity, jobs: [{ ...job, digest: "0" }] }, "the scenario one is not the same"],
      [
        { identity, jobs: [...(campaign.jobs ?? []), { ...job, policy: "abd" }] },
        "it also has one under abd",
      ],
      [{ identity, jobs: [job] }, "it does not have one under promising"],
      [{ identity }, "other scenarios or policies"],
    ];
    for (const [change, difference] of mistakes) {
      const other = { file: "other", document: { ...two.document, campaign: { ...campaign, ...change } } };
      expect(() => shardsOf([one, other, three])).toThrow(
        new DocumentError(`other: belongs to a different campaign than 1.json: ${difference}`),
      );
    }
    const part = { file: "whole", document: whole };
    expect(() => shardsOf([part, part])).toThrow(/^whole: not a shard/);
    expect(textWithoutTimings(mergeDocuments(shardsOf([part])))).toBe(textWithoutTimings(whole));
  });
});

test("the published JSON schema matches the code, and a report validates against it", async () => {
  expect(documentSchema.safeParse(JSON.parse(documentText(whole))).error).toBeUndefined();
  const { $schema, ...schema } = z.toJSONSchema(documentSchema, { target: "draft-7" });
  const published = { $schema, title: "A report of cache-sim", ...schema };
  const text = await format(JSON.stringify(published), { parser: "json", printWidth: 110 });
  await expect(text).toMatchFileSnapshot(SCHEMA);
});

describe("report output formats", () => {
  const comparison = compareWith(whole, null);

  test("JUnit XML has correct totals and one failure or error for each finding", () => {
    const xml = junitXml(whole, comparison);
    const counted = (tag: string): number => xml.split(`<${tag} `).length - 1;
    expect(counted("testcase")).toBeGreaterThan(3);
    expect(counted("error") + counted("failure")).toBe(comparison.news.length);
    const [, root = ""] = /<testsuites ([^>]*)>/.exec(xml) ?? [];
    expect(root).toContain(`tests="${counted("testcase")}"`);
    expect(root).toContain(`failures="${counted("failure")}"`);
    expect(root).toContain(`errors="${counted("error")}"`);
  });

  test("control characters and markup in a message are escaped", () => {
    const rows = whole.rows.map((row) => ({
      ...row,
      tally: {
        ...row.tally,
        errors: row.tally.errors.map((each) => ({ ...each, example: 'a\u0000<b>"&\n::error::c' })),
      },
    }));
    const evil = { ...whole, rows };
    const compared = compareWith(evil, null);
    const xml = junitXml(evil, compared);
    expect(xml).toContain("&lt;b&gt;");
    expect(xml).not.toContain("\u0000");
    const lines = renderOutput("github", evil, compared, { linkOf: () => null, checkout })
      .trimEnd()
      .split("\n");
    expect(lines).toHaveLength(compared.news.length);
    for (const line of lines) expect(line).toMatch(/^::error file=one%2C two%3A\.yaml,line=1,title=/);
    expect(tapText(evil, compared)).not.toMatch(/^::error/m);
    for (const text of [xml, junitXml(whole, comparison)]) expect(xsdProblems(text)).toEqual([]);
    expect(xsdProblems(xml.replaceAll(" classname=", " class="))).not.toEqual([]);
  });

  function saying(example: string): CampaignDocument {
    const row = whole.rows.find(({ tally }) => tally.errors.length > 0);
    const { tally, ...rest } = defined(row);
    return {
      ...whole,
      rows: [
        { ...rest, tally: { ...tally, violations: [], errors: [{ ...defined(tally.errors[0]), example }] } },
      ],
    };
  }

  test.each([
    ["api failed an assertion: one seat (seats.mjs:7:3)", "seats.mjs", 7],
    ["api failed an assertion: as in gone.js:2 (app/(shop) v2/seats.ts:12:1)", "app/(shop) v2/seats.ts", 12],
    ['the test "books" failed: expected 1 at seats.mjs:30:5', "seats.mjs", 30],
    ["api did not catch 1 error: closed at node_modules/pg/client.js:9:1", "package.json", 1],
  ])("an annotation points to the repository line that its message names: %s", (summary, path, line) => {
    const files = new Set(["package.json", "seats.mjs", "app/(shop) v2/seats.ts"]);
    const own = { ...checkout, pathOf: (file: string) => (files.has(file) ? file : null) };
    const document = saying(summary);
    const found = placedFindings(document, compareWith(document, null), own);
    expect(found.map(({ place }) => place)).toEqual([{ path, line }]);
  });

  test.each([
    [
      String.raw`see [x](https://example.com) and \[y](1)`,
      String.raw`see \[x\](https://example.com) and \\\[y\](1)`,
    ],
    ["rows[0] is {}", "rows[0] is {{}}"],
  ])("SARIF escapes link and placeholder syntax in %s", (summary, shown) => {
    const document = saying(summary);
    const log = renderOutput("sarif", document, compareWith(document, null), {
      linkOf: () => null,
      checkout,
    });
    expect(JSON.parse(log).runs[0].results[0].message.text.split("\n")[0]).toBe(shown);
  });

  test("JUnit shows the cases that are left as skipped", () => {
    const rows = whole.rows.map((row) => ({ ...row, reachable: ["case/a"] }));
    expect(junitXml({ ...whole, rows }, comparison)).toMatch(/some simple cases.*\s+<skipped/);
  });

  test("TAP output parses, with new findings as failures and known findings as TODO", () => {
    const failed = casesOf(whole, comparison).filter(({ status }) => status === "failed");
    const fresh = readTap(tapText(whole, comparison));
    expect(failed.length).toBeGreaterThan(0);
    expect(fresh).toMatchObject({ ok: false, count: casesOf(whole, comparison).length, fail: failed.length });
    expect(fresh.failures.map(({ diag }) => diag?.replay)).toEqual(
      failed.map(() => expect.stringMatching(/^npx /)),
    );
    const known = readTap(tapText(whole, compareWith(whole, whole)));
    expect(known).toMatchObject({ ok: true, todo: failed.length });
    const partial = {
      ...whole,
      isComplete: false,
      rows: whole.rows.map((row) => ({ ...row, isComplete: false })),
    };
    expect(readTap(tapText(partial, comparison)).skip).toBeGreaterThan(0);
  });

  test("a failing saved plan is a failure in every format, even if all seeds pass", () => {
    const rows = whole.rows.map((row) => ({ ...row, tally: { ...row.tally, errors: [], violations: [] } }));
    const keptPlans: KeptPlan[] = [
      {
        from: "regressions",
        file: "scenarios/regressions/a b.json",
        summary: 'passes; it "fails" ]]> usually',
      },
      { from: "corpus", file: "corpus/one, two.plan.json", summary: "# 50 % <lost>\n::error::c" },
    ];
    const clean = { ...whole, rows };
    const failing = { ...clean, keptPlans };
    const compared = compareWith(failing, null);
    expect(campaignVerdict(clean, compared).status).toBe("passed");
    expect(campaignVerdict(failing, compared).status).toBe("failed");
    const xml = junitXml(failing, compared);
    expect(xsdProblems(xml)).toEqual([]);
    expect(xml.split("<failure ")).toHaveLength(3);
    expect(xml).toMatch(/<testsuites name="cache-sim" tests="\d+" failures="2" errors="0"/);
    const tap = readTap(tapText(failing, compared));
    expect(tap).toMatchObject({ ok: false, fail: 2, count: casesOf(clean, compared).length + 2 });
    expect(tap.failures[0]?.diag?.replay).toBe('npx cache-sim replay "scenarios/regressions/a b.json"');
    const annotations = renderOutput("github", failing, compared, { linkOf: () => null, checkout })
      .trimEnd()
      .split("\n");
    expect(annotations).toEqual([
      expect.stringMatching(/^::error file=scenarios\/regressions\/a b\.json,line=1,title=/),
      expect.stringMatching(/^::error file=corpus\/one%2C two\.plan\.json,.*::# 50 %25 <lost>%0A::error/),
    ]);
    for (const format of ["markdown", "html"] as const) {
      const text = renderOutput(format, failing, compared, { linkOf: () => null, checkout });
      expect(text).toContain("FAILED: 2 kept plans failed");
      expect(text).toContain("50 % ");
      expect(text).toContain("npx cache-sim replay");
      expect(renderOutput(format, clean, compared, { linkOf: () => null, checkout })).not.toContain(
        "Kept plans",
      );
    }
  });

  test("failing saved plans are merged without duplicates, and read from older reports' regressions", () => {
    const keptPlans: KeptPlan[] = [{ from: "corpus", file: "corpus/a.plan.json", summary: "It broke." }];
    const parts = shards.map(({ file, document }) => ({ file, document: { ...document, keptPlans } }));
    const merged = mergeDocuments(shardsOf(parts));
    expect(merged.keptPlans).toEqual(keptPlans);
    const file = join(mkdtempSync(join(tmpdir(), "documents-")), "report.json");
    onTestFinished(() => rmSync(dirname(file), { recursive: true }));
    writeFileSync(file, documentText(merged));
    expect(readDocument(file)).toEqual(merged);
    const { keptPlans: _, ...earlier } = JSON.parse(documentText(merged));
    writeFileSync(file, JSON.stringify({ ...earlier, regressions: { replayed: 2, wrong: ["a"] } }));
    const read = readDocument(file);
    expect(read.keptPlans).toMatchObject([{ from: "regressions", file: "scenarios/regressions/a.json" }]);
    expect(campaignVerdict(read, compareWith(read, read)).status).toBe("failed");
  });

  test("a report is read despite a BOM, UTF-16 or code fences, and an invalid report gets a precise error", () => {
    const file = join(mkdtempSync(join(tmpdir(), "documents-")), "report.json");
    onTestFinished(() => rmSync(dirname(file), { recursive: true }));
    const text = documentText(whole);
    const saved = [
      `\uFEFF${text.replaceAll("\n", "\r\n")}`,
      Buffer.from(`\uFEFF${text}`, "utf16le"),
      `\`\`\`json\n${text}\`\`\`\n`,
      `// of the nightly build\n${text}`,
    ];
    for (const each of saved) {
      writeFileSync(file, each);
      expect(readDocument(file)).toEqual(whole);
    }
    const wrong: readonly (readonly [string | Uint8Array, string])[] = [
      [
        text.slice(0, text.length / 2),
        "the file ends in the middle of the report of a campaign: it was cut off",
      ],
      [
        text.replace('"isStrict": false', '"isStrict": "no"'),
        'campaign.isStrict: expected true or false, got "no"',
      ],
      [
        text.replace('"version": 1', '"version": "1"'),
        'expected version 1, got "1": write numbers without quotes',
      ],
      [Buffer.from(text.replace("{", "{ // für"), "latin1"), "not UTF-8 text"],
    ];
    for (const [each, message] of wrong) {
      writeFileSync(file, each);
      expect(() => readDocument(file)).toThrow(message);
    }
  });

  test("JSON lists each failure once with its replay command, the same for merged shards", () => {
    const textOf = (document: CampaignDocument): string =>
      renderOutput("json", document, compareWith(document, null), { linkOf: () => null, checkout });
    const { findings } = JSON.parse(textOf(whole));
    expect(findings).toHaveLength(groupFindings(comparison.news).length);
    expect(findings[0]).toMatchObject({ id: expect.stringMatching(/^[0-9a-f]{8}$/), isKnown: false });
    expect(findings[0].replay).toContain("npx cache-sim replay");
    expect(JSON.parse(textOf(mergeDocuments(shardsOf(shards)))).findings).toEqual(findings);
    expect(documentSchema.safeParse(JSON.parse(textOf(whole))).error).toBeUndefined();
  });

  test("the Markdown verdict counts a warning once, although two rows have it", () => {
    const warnings = [{ name: "no-races", shape: ["lost"], seedCount: 2, seed: 1, example: "lost" }];
    const warned = {
      ...whole,
      rows: whole.rows.map((row) => ({ ...row, tally: { ...row.tally, warnings } })),
    };
    const rows = warned.rows.map((row, at) => ({ ...row, policy: "promising", scenario: `scenario ${at}` }));
    const document = { ...warned, rows } as CampaignDocument;
    expect(markdownSummary(document, compareWith(document, null))).toMatch(/^## cache-sim: .*, 1 warning;/);
  });

  test("the Markdown summary of 3000 rows stays below GitHub's 1 MiB limit", () => {
    const rows = Array.from({ length: 3000 }, (_, at) => ({ ...whole.rows[0], scenario: `scenario ${at}` }));
    const large = { ...whole, rows } as CampaignDocument;
    expect(Buffer.byteLength(markdownSummary(large, compareWith(large, null)))).toBeLessThan(1_048_576);
  });

  test("huge messages are truncated to GitHub's limits, and keep their replay command", () => {
    const much = "😀 <b>&| ".repeat(200_000);
    const problems = <Example>(list: readonly ProblemKind<Example>[], to: (example: Example) => Example) =>
      Array.from({ length: 30 }, (_, at) =>
        list.map((each) => ({ ...each, name: `${each.name}-${at}`, example: to(each.example) })),
      ).flat();
    const rows = whole.rows.map((row) => ({
      ...row,
      tally: {
        ...row.tally,
        errors: problems(row.tally.errors, () => much),
        violations: problems(row.tally.violations, (example) => ({ ...example, summary: much })),
      },
    }));
    const keptPlans: KeptPlan[] = [{ from: "corpus", file: "corpus/a.plan.json", summary: much }];
    const large: CampaignDocument = { ...whole, rows, keptPlans };
    const compared = compareWith(large, null);

    const annotations = renderOutput("github", large, compared, { linkOf: () => null, checkout })
      .trimEnd()
      .split("\n");
    expect(annotations).toHaveLength(10);
    for (const annotation of annotations) {
      const [, title = "", data = ""] = /^::error file=.*,line=1,title=(.*?)::(.*)$/.exec(annotation) ?? [];
      const text = decodeURIComponent(data);
      expect(text.length).toBeLessThanOrEqual(4096);
      expect(text).toMatch(/…\nnpx cache-sim replay .*$/);
      expect(decodeURIComponent(title).length).toBeLessThanOrEqual(255);
    }

    const summary = markdownSummary(large, compared);
    expect(Buffer.byteLength(summary)).toBeLessThan(1_048_576);
    const shownCount = summary.match(/^- \*\*/gm)?.length ?? 0;
    expect(shownCount).toBeGreaterThan(1);
    expect(summary.match(/^ {2}npx cache-sim replay .*$/gm)).toHaveLength(shownCount);
  });

  test("a finding from the baseline counts as new when it occurs in another scenario", () => {
    const moved = { ...whole, rows: whole.rows.map((row) => ({ ...row, scenario: "another" })) };
    expect(compareWith(moved, whole).news).toHaveLength(comparison.news.length);
    const plain = whole.rows.map((row) => ({
      ...row,
      tally: {
        ...row.tally,
        errors: row.tally.errors.map(withoutShape),
        violations: row.tally.violations.map(withoutShape),
      },
    }));
    expect(compareWith(whole, { ...whole, rows: plain }).news).toEqual([]);
  });

  test("with a baseline, only new findings fail, and vanished findings are listed", () => {
    const same = compareWith(whole, whole);
    expect({ news: same.news, known: same.known.length }).toEqual({
      news: [],
      known: comparison.news.length,
    });
    const rows = whole.rows.map((row) => ({ ...row, tally: { ...row.tally, errors: [], violations: [] } }));
    const mended = compareWith({ ...whole, rows }, whole);
    expect(mended.vanished).toHaveLength(comparison.news.length);
    expect(junitXml(whole, same)).not.toMatch(/<(failure|error) /);
  });
});
