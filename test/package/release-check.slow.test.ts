/**
 * Runs the script `.ci/release` in a small repository, where stand-ins replace the commands that it starts.
 */
import { execFileSync } from "node:child_process";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { execute, linesOf, root } from "../support/cli.ts";
import { folderOf } from "../support/folder-of.ts";

const PROJECTS = ["together", "apart", "slow", "slow-integration", "full", "clients", "new-project"];
const ALONE = "full/5.alone.full.test.ts";
const FILES = [
  ...PROJECTS.flatMap((project) => [1, 2, 3, 4].map((number) => `${project}/${number}.test.ts`)),
  ALONE,
];
const LISTED = [...FILES, "apps/1.test.ts", "public-bugs/1.test.ts"];

/**
 * Logs the files that it runs. `MISHAP` is a shell command, which runs in the batch that has
 * `full/1.test.ts`.
 */
const NPX = `#!/bin/bash
[ "$2" != list ] || exec cat list
shift 3
printf '%s\\n' "$@" >>ran
[[ "$*" != *full/1.test.ts* ]] || eval "$MISHAP"
echo "$# passed, 0 failed, 0 skipped"
`;

function repository(listed = LISTED) {
  const read = (name: string) => readFileSync(join(root, name), "utf8");
  const files = {
    ".ci/release": read(".ci/release"),
    ".ci/steps.sh": `${read(".ci/steps.sh")}\ninstall_programs() { :; }\ninstall_clients() { :; }\n`,
    ".ci/run": "#!/bin/sh\n",
    ".gitignore": "ran\n",
    "bin/node": "#!/bin/sh\n",
    "bin/npm": "#!/bin/sh\n",
    "bin/npx": NPX,
    list: listed.map((file) => `[${file.split("/")[0]}] ${file}\n`).join(""),
    source: "",
  };
  const cwd = folderOf(files);
  for (const name of Object.keys(files)) chmodSync(join(cwd, name), 0o755);
  const git = (...args: string[]) =>
    execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@example.com", ...args], { cwd });
  const commit = () => git("commit", "--allow-empty", "--no-gpg-sign", "-m", "A change");
  git("init", "--quiet");
  git("add", ".");
  commit();

  async function release(mishap = "") {
    writeFileSync(join(cwd, "ran"), "");
    const env = { PATH: `${join(cwd, "bin")}:${process.env["PATH"]}`, MISHAP: mishap };
    const ended = await execute(".ci/release", [], { cwd, env });
    const log = linesOf(readFileSync(join(cwd, "ran"), "utf8"));
    return { ...ended, log, ran: log.toSorted() };
  }
  return { release, commit };
}

test("the release check runs every test file once per commit, except third-party application tests", async () => {
  const { release, commit } = repository();
  const first = await release();
  expect(first).toMatchObject({ code: 0, ran: FILES.toSorted() });
  expect(first.stdout).toContain("29 files: 29 passed, 0 failed, 0 skipped");
  expect(first.stdout).toMatch(/== commit \w{40} can be released\n$/);
  commit();
  expect(await release()).toMatchObject({ code: 0, ran: FILES.toSorted() });
});

test("a file that measures real speed starts after all other batches have ended", async () => {
  const { log } = await repository().release("sleep 1; echo ended >>ran");
  expect(log.slice(-2)).toEqual(["ended", ALONE]);
});

test("a second release check reruns only the failed batch, and reports its earlier failure", async () => {
  const { release } = repository();
  expect(await release("exit 1")).toMatchObject({ code: 1, ran: FILES.toSorted() });
  const { code, ran, stdout } = await release();
  expect(code).toBe(0);
  expect(ran).toContain("full/1.test.ts");
  expect(ran).toHaveLength(6);
  expect(stdout).toContain("tests-4 failed in an earlier call");
});

test.each([
  ["a batch is killed", "kill -9 $PPID"],
  ["a batch ends with 0 before its summary", "exit 0"],
  ["a file is edited during the check", "echo edit >source"],
])("the release check fails if %s", async (_name, mishap) => {
  const { code, stdout } = await repository().release(mishap);
  expect(code).toBe(1);
  expect(stdout).toContain("tests-4 did not pass");
  expect(stdout).not.toContain("can be released");
});

test("the release check fails if Vitest lists no files", async () => {
  expect(await repository([]).release()).toMatchObject({ code: 1, ran: [] });
});
