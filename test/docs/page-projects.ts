/** Follows a page of the manual in a new project. A test file must call `removeProjects` at its end. */
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect } from "vitest";
import { bin, cli, type CliOptions, type Ended, execute, root } from "../support/cli.ts";
import { comparable, type Step, stepsOf } from "../support/doc-page.ts";

/**
 * Whoever goes through a page and pastes what it shows, gets what it shows. Each page is gone through from
 * its beginning to its end, in a project that has the package installed and nothing else.
 */

/** `npm run docs` writes these from the help and the types. */
const GENERATED = /^reference\/(?:cli\.md|api\/)/;

export const pages = [
  "README.md",
  ...readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".md") && !GENERATED.test(file))
    .map((file) => `docs/${file}`),
].filter((page) => stepsOf(page).length > 0);

/** The commands of these pages cost most, so only the nightly run pastes them. */
export const COSTLY = new Set([
  "docs/cache-tutorial.md",
  ...[
    "assertions",
    "caching",
    "extending",
    "faults",
    "scripts",
    "cascades",
    "ci",
    "configuration",
    "debugging",
    "policy-course",
    "running",
    "studies",
    "studies-as-code",
    "test-runners",
  ].map((name) => `docs/simulator/${name}.md`),
  ...[
    "existing-tests",
    "generated-requests",
    "recorded",
    "searches",
    "secrets",
    "service-scripts",
    "services",
    "tutorial",
  ].map((name) => `docs/services/${name}.md`),
]);

/**
 * The reader's release in production; any will do. Other commands run as they stand, so keep examples cheap.
 */
const OLD_RELEASE = [
  "--release old=../old-release",
  "--release old=node_modules/cache-sim --seeds 1..2",
] as const;

const folders: string[] = [];

export function removeProjects(): void {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
}

function addPackages(folder: string, names: readonly string[]): void {
  for (const name of names) symlinkSync(join(root, "node_modules", name), join(folder, "node_modules", name));
}

/** As after `npm init -y` and `npm install cache-sim`, with the packages that the examples use. */
export function newProject(): string {
  const folder = mkdtempSync(join(tmpdir(), "docs-"));
  folders.push(folder);
  writeFileSync(join(folder, "package.json"), '{ "type": "commonjs" }');
  mkdirSync(join(folder, "node_modules"));
  // The exports of phyxius-cache are a subset of ours. `.ci/installs.js` tries the real package.
  for (const name of ["cache-sim", "phyxius-cache"]) symlinkSync(root, join(folder, "node_modules", name));
  addPackages(folder, ["express", "ioredis", "redis", "@redis", "pg", "@electric-sql", "fast-check"]);
  // What a reader has recorded, with the columns that the scenario reference names.
  const rows = Array.from(
    { length: 500 },
    (_, row) => `${row},${row * 20},${row % 3 === 0 ? "2a" : "28"},${row % 17}`,
  );
  writeFileSync(join(folder, "requests.csv.gz"), gzipSync(`id,at,op,lbn\n${rows.join("\n")}\n`));
  copyFileSync(join(root, "studies", "cpu-costs.json"), join(folder, "costs.json"));
  return folder;
}

/** Saves the page's first program as a Vitest test of the example shop. */
function addShopTest(folder: string, page: string): void {
  const [first = ""] = stepsOf(page).flatMap((step) => (step.kind === "program" ? [step.text] : []));
  writeFileSync(join(folder, "shop.test.ts"), first);
  cpSync(join(root, "examples/services"), join(folder, "examples/services"), { recursive: true });
  addPackages(folder, ["vitest"]);
  // Vitest would transform the linked package, which it does not do to an installed one.
  writeFileSync(
    join(folder, "vitest.config.mjs"),
    "export default { test: { server: { deps: { external: [/dist.bundle/] } } } };",
  );
}

/** Adds the reader's own files, which a page describes but does not list. */
export function addReaderFiles(folder: string, page: string): void {
  if (page === "docs/simulator/test-runners.md") addShopTest(folder, page);
  if (page === "docs/cache/keyv.md") addPackages(folder, ["keyv", "cache-manager", "express-session"]);
  const service = join(root, "test/docs/projects", basename(page, ".md"));
  if (page.startsWith("docs/services/") && existsSync(service)) {
    cpSync(service, folder, { recursive: true });
    addPackages(folder, ["graphql", "ws"]);
  }
}

/**
 * `.ci/installs.js` tries installing, `test/cache/processes/server-command.slow.test.ts` the servers,
 * and `test/services/plugin/record.nightly.test.ts` recording. The scripts of this repository take longer
 * than all pages together.
 */
const isTriedElsewhere = (command: string): boolean =>
  /^(?:npm|npx phyxius-cache|npx cache-sim record|redis-cli)\b/.test(command);

/**
 * No run on real processes is like another, and `test/experiments/real/real-processes.nightly.test.ts` has
 * some. `test/experiments/real` has tables of latencies, and
 * `test/cache/simulated/calibrate-cpu.nightly.test.ts` measures CPU costs.
 */
const isReal = (command: string): boolean => / --(?:real|network|cpu)\b/.test(command);

/** A shell runs the line, unless it only has to expand the words of a command of ours. */
async function runLine(line: string, options: CliOptions): Promise<Ended> {
  if (/^npx cache-sim [^|<>&;]*$/.test(line)) {
    const { stdout } = await execute("sh", ["-ec", `printf '%s\\0' ${line}`], options);
    return cli(stdout.split("\0").slice(2, -1), options);
  }
  if (line.startsWith("npx vitest ")) {
    // Vitest prints failures to stderr.
    const vitest = `"${process.execPath}" node_modules/vitest/vitest.mjs`;
    return execute("sh", ["-c", `${line.replace("npx vitest", vitest)} 2>&1`], options);
  }
  const npx = `node() { "${process.execPath}" "$@"; }; npx() { shift; node "${bin}" "$@"; }`;
  return execute("sh", ["-c", `${npx}; ${line}`], options);
}

/** The reader has set up git, and has not turned off the search for guilty edits, as our other tests do. */
const GIT_SETTINGS = {
  CACHE_SIM_CHANGED_SINCE: "",
  GIT_AUTHOR_NAME: "Reader",
  GIT_AUTHOR_EMAIL: "reader@example.com",
  GIT_COMMITTER_NAME: "Reader",
  GIT_COMMITTER_EMAIL: "reader@example.com",
};

async function paste(command: string, cwd: string, columns: number, isOutputShown: boolean): Promise<Ended> {
  const bare = command.replace(/\s+# .*$/, "").replace(/^cache-sim/, "npx cache-sim");
  // In a terminal, `record` would ask for permission, and Node.js would choose this reporter.
  const line = bare
    .replace(...OLD_RELEASE)
    .replace(" record -- ", " record --yes -- ")
    .replace(/^node --test(?= [^-]|$)/, "$& --test-reporter=spec");
  const ended = await runLine(line, {
    cwd,
    env: { COLUMNS: String(columns), NO_COLOR: "1", ...GIT_SETTINGS },
  });
  // 1 is a finding, as many pages want to show one. A test runner may fail only if its output is compared.
  const mayFail = line.startsWith("npx cache-sim") || isOutputShown;
  if (ended.code !== 0 && (ended.code !== 1 || !mayFail)) {
    throw new Error(`${command} ended with ${ended.code}: ${ended.stderr || ended.stdout}`);
  }
  if (!/ >>? |^(?:cp|git) /.test(command)) expect(`${ended.stdout}${ended.stderr}`).not.toBe("");
  return ended;
}

function expectShown(lines: readonly string[], { stdout }: Ended): void {
  const printed = new Set(stdout.split("\n").map(comparable));
  const wrong = lines.filter((line) => line.trim() !== "..." && !printed.has(comparable(line)));
  expect.soft(wrong, `the page shows lines that are not in this output:\n${stdout}`).toEqual([]);
}

/**
 * Unless they mark an omission, these pages show the whole output of our commands other than `init`, except
 * for the progress lines and notes on stderr.
 */
const SHOWS_WHOLE_OUTPUT = new Set(["README.md", "docs/cache-tutorial.md", "docs/services/tutorial.md"]);

function expectWhole(lines: readonly string[], { stdout }: Ended): void {
  const printed = stdout.trimEnd().split("\n");
  // The trace of a service differs between versions of Node.js.
  const isOfService = stdout.includes(".sim.ts");
  const textOf = (line: string): string =>
    comparable(isOfService ? line.replace(/^(trace hash) .*/, "$1") : line);
  expect.soft(lines.map(textOf)).toEqual(printed.map(textOf).filter((line) => line !== ""));
  expect.soft(printed.length, stdout).toBeLessThanOrEqual(40);
  expect.soft(printed.filter(({ length }) => length > 100)).toEqual([]);
}

/** Runs the commands of a page in order, and compares their output with what the page shows. */
export async function pasteCommands(page: string, cwd: string): Promise<void> {
  const steps = stepsOf(page);
  const shown = steps.flatMap((step) => (step.kind === "output" ? step.lines : []));
  const columns = shown.some((line) => line.length > 100) ? 120 : 100;
  const showsWhole = (step: Step | undefined): boolean =>
    SHOWS_WHOLE_OUTPUT.has(page) && step?.kind === "command" && /^npx cache-sim (?!init)/.test(step.text);
  let last: Ended | "real" | null = null;
  // Only this page's project has tests to record.
  const runsEverything = page === "docs/services/existing-tests.md";
  for (const [index, step] of steps.entries()) {
    if (step.kind === "file") writeFileSync(join(cwd, step.name), step.text);
    else if (step.kind === "edit") {
      const text = readFileSync(join(cwd, step.name), "utf8");
      expect(text).toContain(step.before);
      writeFileSync(
        join(cwd, step.name),
        text.replace(step.before, () => step.after),
      );
    } else if (step.kind === "command" && isReal(step.text)) last = "real";
    else if (step.kind === "command" && (runsEverything || !isTriedElsewhere(step.text)))
      last = await paste(
        step.text,
        cwd,
        showsWhole(step) ? 100 : columns,
        steps[index + 1]?.kind === "output",
      );
    else if (step.kind === "output" && last !== "real") {
      if (last === null) throw new Error(`no command prints what the page shows: ${step.lines[0]}`);
      const isWhole = showsWhole(steps[index - 1]) && !step.lines.includes("...");
      (isWhole ? expectWhole : expectShown)(step.lines, last);
    }
  }
}
