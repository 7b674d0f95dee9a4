import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "rolldown";
import { beforeAll, expect, test } from "vitest";
import { withProgramNovelty } from "../../../sim/campaign/search/guided/program-novelty.ts";
import { optionsFor } from "../../../sim/engine/registry/registry.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import { cli, emptyFolder } from "../../support/cli.ts";
import { isFull } from "../../support/depth.ts";
import { createServiceFiles, runCalls } from "../../support/service-files.ts";

const { fileOf, load } = createServiceFiles();
const parser = fileOf(
  "parser.ts",
  `interface Unused {
    readonly n: number;
  }
  export function parse(text: string): unknown {
    try {
      return JSON.parse(text);
    } catch {
      return null;
    }
  }`,
);
fileOf(
  "app.ts",
  `import { createServer } from "node:http";
  import { parse } from "./built.cjs";
  type Request = {
    url: string;
  };
  createServer(({ url }: Request, response) => {
    if (parse(url.slice(1)) === null) console.log(String(parse), new Error().stack.split("\\n")[1]);
    response.end();
  }).listen(80);`,
);
const system = fileOf(
  "app.sim.ts",
  `import { defineSystem, program } from "cache-sim/node";
  export const system = defineSystem({
    machines: { app: program("./app.ts") },
    operations: { ask: { input: () => 1, run: ({ input }) => fetch("http://app/" + input) } },
  });`,
);
beforeAll(
  async () =>
    void (await build({
      input: parser,
      output: { file: join(parser, "../built.cjs"), format: "cjs", sourcemap: true },
    })),
);

async function noveltyOf(input: string): Promise<readonly number[]> {
  const registry = await load(system);
  const {
    outcome: { plan },
    traceHash,
  } = await runCalls(registry, system, [{ f: "ask", input }]);
  const counted = await replay(plan, { ...optionsFor(registry, plan), covers: true });
  expect(counted.traceHash).toBe(traceHash);
  return withProgramNovelty(counted.outcome).behaviour.transitions;
}

test("code coverage feedback changes no trace, and differs only for a run through other code", async () => {
  const usual = await noveltyOf("1");
  expect(await noveltyOf("2")).toEqual(usual);
  expect(await noveltyOf("2x")).not.toEqual(usual);
});

test.runIf(isFull)("a campaign's lcov output sums the line counts of all workers", async () => {
  const folder = emptyFolder();
  const [lcov, json] = [join(folder, "lcov.info"), join(folder, "report.json")];
  const outputs = ["--shard", "1/1", "--output", `lcov=${lcov}`, "--output", `json=${json}`];
  const { stdout } = await cli([
    "run",
    "calm",
    "--system",
    system,
    "--seeds",
    "1..3",
    "--workers",
    "2",
    ...outputs,
  ]);
  expect(stdout).toMatch(/Catch blocks that never ran: \S+parser.ts:7\n/);
  const { ok } = JSON.parse(readFileSync(json, "utf8")).rows[0].tally.operations;
  const text = readFileSync(lcov, "utf8");
  expect(text.match(/\w+\.\w+$|(?<=^DA:).*/gm)?.join(" ")).toBe(
    `app.ts 6,${ok} 7,${ok} 8,${ok} parser.ts 4,${ok} 5,${ok} 6,${ok} 7,0 8,0`,
  );
  expect((await cli(["merge", json, "--output", "lcov=-"])).stdout).toContain(text);
});
