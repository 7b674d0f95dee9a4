// Goes through docs/services/tutorial.md as its reader does, with the shell of this computer, and fails
// unless each command prints what the page shows. It needs Node.js 22.18 or later, which reads TypeScript.
//
//   node .ci/platforms/tutorial.js TARBALL FOLDER
//
// If the folder has its packages already, the commands of npm are left out.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { comparable, stepsOf } from "../../test/support/doc-page.ts";

const [tarball, folder] = process.argv.slice(2).map((path) => resolve(path));
if (folder === undefined) throw new Error("expected a tarball of the package, and a folder");
const isInstalled = existsSync(join(folder, "node_modules"));
mkdirSync(folder, { recursive: true });

/** The page shows the output for an installed PostgreSQL, which lacks this part of `Not tested`. */
const ON_PGLITE = "races between transactions (PGlite runs one at a time); ";

/** @returns its output as one line, since the addition moves the line breaks, with the slashes of the page */
function paste(command) {
  const line = command.replace(/\S+\.tgz/, () => `"${tarball}"`);
  console.log(`> ${line}`);
  const env = { ...process.env, COLUMNS: "120", NO_COLOR: "1" };
  const { status, stdout, stderr } = spawnSync(line, { shell: true, cwd: folder, env, encoding: "utf8" });
  console.log(stdout + stderr);
  // 1 is a finding.
  if (status !== 0 && (status !== 1 || !line.startsWith("npx cache-sim")))
    throw new Error(`${line} ended with ${status}`);
  return stdout.replaceAll("\\", "/").split("\n").map(comparable).join(" ").replaceAll(ON_PGLITE, "");
}

let printed = "";
for (const step of stepsOf("docs/services/tutorial.md")) {
  if (step.kind === "command" && isInstalled && step.text.startsWith("npm ")) continue;
  if (step.kind === "file") writeFileSync(join(folder, step.name), step.text);
  else if (step.kind === "command") printed = paste(step.text);
  else if (step.kind === "edit") {
    const text = readFileSync(join(folder, step.name), "utf8");
    writeFileSync(
      join(folder, step.name),
      text.replace(step.before, () => step.after),
    );
  } else if (step.kind === "output") {
    const missing = step.lines.filter((line) => line.trim() !== "..." && !printed.includes(comparable(line)));
    if (missing.length > 0)
      throw new Error(`the page shows lines that were not printed:\n${missing.join("\n")}`);
  }
}
console.log(
  `The tutorial works on ${process.platform} ${process.arch}, with Node.js ${process.versions.node}.`,
);
