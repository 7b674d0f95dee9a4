/**
 * Tries the CI gate on a base that has one bug of `protocols/`. Harmless edits must pass, and a second bug must fail. Each
 * campaign has 16 seeds of one scenario, chosen because the search finds its bug there.
 *
 *     npm run bench -- gate [SECONDS] [BUG | edits]...
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";

const FOLDER = resolve("reports/gate");
const SEED_COUNT = 16;
const EDITS = ["timeouts", "random-draw", "message"];

type Bug = readonly [name: string, scenario: string, firstSeed: number];

/** The first bug of a protocol is the known one. When it is the added bug itself, the second is known. */
const BUGS: Readonly<Record<string, readonly [Bug, Bug, ...Bug[]]>> = {
  curp: [
    ["witness-responds-early", "protocol-crashes", 1],
    ["small-superquorum", "protocol-terms", 1],
    ["reads-unsynced", "protocol-crashes", 1],
    ["replay-trims-sessions", "protocol-laggards", 17],
    ["ignores-witness-term", "protocol-failovers", 97],
  ],
  vr: [
    ["longest-log-wins", "protocol-failovers", 1],
    ["recovers-from-backup", "protocol-laggards", 1],
    ["acknowledges-gap", "protocol-failovers", 1],
    ["client-table-omits-uncommitted", "protocol-failovers", 1],
    ["truncates-before-transfer", "protocol-laggards", 1],
  ],
};

/** Writes a project in which the protocol has these bugs. */
function checkOut(side: string, protocol: string, bugs: readonly Bug[], edit?: string): void {
  const folder = join(FOLDER, side);
  mkdirSync(join(folder, ".git"), { recursive: true });
  cpSync("test/bench/protocols", folder, { recursive: true });
  const file = join(folder, `${protocol}.mjs`);
  writeFileSync(
    file,
    readFileSync(file, "utf8").replaceAll(/bug === "([\w-]+)"/g, (_, name) =>
      String(bugs.some(([each]) => each === name)),
    ),
  );
  const policy = edit === undefined ? "createPolicy()" : `edits["${edit}"](createPolicy())`;
  writeFileSync(
    join(folder, "policy.mjs"),
    `import { createPolicy } from "./${protocol}.mjs";\nimport { edits } from "./edits.mjs";\nexport const policy = ${policy};\n`,
  );
}

function cacheSim(command: string): void {
  const { status, stderr } = spawnSync(
    process.execPath,
    [resolve("bin/cache-sim.js"), ...command.split(" ")],
    { cwd: join(FOLDER, "head"), encoding: "utf8" },
  );
  if (status !== 0 && status !== 1) throw new Error(`${command}: ${stderr}`);
}

function judge([, scenario, first]: Bug, seconds: string): { hasFailed: boolean; text: string } {
  cacheSim(
    `run ${scenario} --policy ./policy.mjs --seeds ${first}..${first + SEED_COUNT - 1} --workers 1 --regressions none --output json=run.json`,
  );
  cacheSim(`merge run.json --base ../base --time-budget ${seconds}s --output json=judged.json`);
  const { findings } = JSON.parse(readFileSync(join(FOLDER, "head/judged.json"), "utf8")) as {
    findings: { name: string; isKnown: boolean; comparisons: string[] }[];
  };
  const hasFailed = findings.some(({ isKnown }) => !isKnown);
  const lines = findings.map(
    ({ name, isKnown, comparisons }) => `\n    ${isKnown ? "known" : "new"} ${name} in ${comparisons[0]}`,
  );
  return {
    hasFailed,
    text: `${hasFailed ? "fails" : "passes"}${lines.join("") || ", without any failing run"}`,
  };
}

export function gateFigures(
  print: (line?: string) => void,
  [seconds = "240", ...selected]: readonly string[],
): void {
  const isSelected = (name: string): boolean => selected.length === 0 || selected.includes(name);
  const [caught, passed]: [boolean[], boolean[]] = [[], []];
  for (const [protocol, bugs] of Object.entries(BUGS)) {
    for (const bug of bugs.filter(([name]) => isSelected(name))) {
      const known = bug === bugs[0] ? bugs[1] : bugs[0];
      checkOut("base", protocol, [known]);
      checkOut("head", protocol, [known, bug]);
      const { hasFailed, text } = judge(bug, seconds);
      caught.push(hasFailed);
      print(`  ${known[0]} plus ${bug[0]}: ${text}`);
    }
    for (const known of isSelected("edits") ? bugs.slice(0, 1) : []) {
      checkOut("base", protocol, [known]);
      for (const edit of EDITS) {
        checkOut("head", protocol, [known], edit);
        const { hasFailed, text } = judge(known, seconds);
        passed.push(!hasFailed);
        print(`  ${known[0]} with the edit ${edit}: ${text}`);
      }
    }
  }
  const share = (all: readonly boolean[]): string => `${all.filter(Boolean).length} of ${all.length}`;
  print(`${share(caught)} second bugs fail; ${share(passed)} harmless edits pass`);
}
