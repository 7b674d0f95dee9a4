/** Names decide no verdict: with nonsense for all of them, each fixture has as many findings as with its own. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readDocument } from "../../../sim/campaign/search/document/load-document.ts";
import { cli, emptyFolder, root } from "../../support/cli.ts";
import { isFull } from "../../support/depth.ts";
import { withNonsenseNames } from "../../support/nonsense-names.ts";

const FIXTURES = {
  providers: { file: "api", also: ["amount", "state", "sent", "failed"] },
  twins: { file: "coupon", also: ["redeemed", "payouts"] },
  "partial-failures": { file: "shop", also: ["amount"] },
  races: { file: "shop", also: ["product", "mails"], except: ["body", "email", "token", "login"] },
};

/** The fixture, the scenario, the variant, and the number of its findings. A missing transaction has one for a failed call, and one for a kill. */
const CASES = [
  ["providers", "partial-failures", "buggy", 1],
  ["providers", "partial-failures", "fixed", 0],
  ["twins", "partial-failures", "buggy", 2],
  ["twins", "partial-failures", "fixed", 0],
  ["twins", "races", "buggy", 1],
  ["twins", "races", "fixed", 0],
  ["partial-failures", "partial-failures", "buggy", 9],
  ["partial-failures", "partial-failures", "fixed", 0],
  ["races", "races", "racy", 12],
  ["races", "races", "fixed", 0],
] as const;

test.each(isFull ? CASES : CASES.slice(0, 2))("%s: %s, %s", async (fixture, scenario, variant, count) => {
  const { file, ...words } = FIXTURES[fixture];
  const { cwd, names } = withNonsenseNames(join(root, "test/fixtures", fixture), words);
  const server = readFileSync(join(cwd, "server.mjs"), "utf8");
  expect(names.filter((name) => server.includes(`/${name}"`) || server.includes(`"${name}"`))).toEqual([]);

  const reports = emptyFolder();
  const report = join(reports, "report.json");
  const args = ["run", scenario, "--system", `./${file}.sim.ts`, "--variant", variant, "--workers", "1"];
  const { code, stdout } = await cli(
    [...args, "--reports", reports, "--run-limit", "10m", "--output", `json=${report}`],
    { cwd },
  );
  expect({ code, count: readDocument(report).findings?.length ?? 0 }, stdout).toEqual({
    code: Math.sign(count),
    count,
  });
});
