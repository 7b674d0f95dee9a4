// Starts a command. Plain JavaScript that any Node can read, so that an old one gets a sentence and not a
// syntax error.
import { existsSync } from "node:fs";
import process from "node:process";

const NODE_MIN = [20, 19];

/** Null if this Node is new enough. */
export function nodeProblem(command) {
  const [major, minor] = process.versions.node.split(".").map(Number);
  const isOld = major < NODE_MIN[0] || (major === NODE_MIN[0] && minor < NODE_MIN[1]);
  return isOld
    ? `${command} needs Node ${NODE_MIN.join(".")} or later, this is ${process.versions.node}`
    : null;
}

/** Runs `main` of a module that `npm run build` has made, with this process and what else is given. */
export async function start(command, load, ...more) {
  const problem = nodeProblem(command);
  if (problem !== null) {
    refuse(problem);
  } else if (!existsSync(new URL("../dist/bundle/", import.meta.url))) {
    refuse(`${command} is not built: run \`npm run build\` first`);
  } else {
    const { main } = await load();
    await main(process, ...more);
  }
}

function refuse(problem) {
  process.stderr.write(`${problem}\n`);
  process.exitCode = 2;
}
