/**
 * Finds the Node.js programs that a shell command starts, through npm scripts, shell scripts, watchers and
 * process managers.
 */
import { existsSync } from "node:fs";
import { optionsOf } from "./command-options.ts";
import { Follower, type FoundLaunch, type CommandContext, type Started } from "./follower.ts";
import { BUILDERS, nest, nodemon, runner, tool, tscWatch } from "./node-runners.ts";
import { concurrently, packageManager, runAll, taskRunner } from "./package-scripts.ts";
import { pm2 } from "./pm2.ts";
import { dotenv, make, mkdir, runFile, sh, source, wrapper } from "./shell-programs.ts";
import { newShell, runScript, setVariable, type Shell } from "./shell.ts";
import { workspaceOf } from "./workspace.ts";
import { basename, join } from "../../nodejs/host/paths.ts";

/** A shell command line, or a command that is already split into words. */
export type Command = string | readonly string[];

/** Matches package commands that start a server or run migrations. */
export const TOOLS =
  /^(?:fastify|next|typeorm|knex|sequelize(?:-cli)?|node-pg-migrate|db-migrate|migrate-mongo|mikro-orm|postgrator|kysely)$/;
const RUNNERS =
  /^(?:node|node-dev|tsx|ts-node(?:-dev|-esm|-script)?|tsnd|babel-node|vite-node|esno|forever)$/;
/** Matches commands that can be ignored, because they only wait, print or set permissions. */
const WITHOUT_BEARING =
  /^(?::|true|echo|printf|sleep|wait|trap|return|break|continue|umask|ulimit|unset|chown|chmod|ls|pwd|id|date|nc|pg_isready|mysqladmin|wait-on|wait-port|corepack)$/;

/**
 * Interprets one known command. It receives the arguments, its own copy of the shell state, and the command's
 * name.
 */
type Handler = (follower: Follower, rest: readonly string[], shell: Shell, name: string) => void;

/** Handles a command that runs its operands as another command, after the first `skipCount` of them. */
function runsOperands(takesValue: RegExp | undefined, skipCount = 0): Handler {
  return (follower, rest, shell) =>
    follower.run(optionsOf(rest, takesValue).operands.slice(skipCount), shell);
}

const KNOWN: readonly (readonly [RegExp, Handler])[] = [
  [/^(?:exec|env|cross-env|dumb-init|tini|nohup|time|command)$/, runsOperands(/^-u$/)],
  [/^(?:gosu|su-exec|timeout)$/, runsOperands(undefined, 1)],
  [/^(?:npx|bunx|pnpx)$/, runsOperands(/^(?:-p|--package)$/)],
  [/^(?:eval|cross-env-shell)$/, (follower, rest, shell) => runScript(rest.join(" "), shell, follower)],
  [/^(?:wait-for.*|dockerize|doppler|infisical)$/, wrapper],
  [/^(?:dotenvx?|env-cmd)$/, dotenv],
  [/^(?:ba|a|da|z)?sh$/, sh],
  [/^(?:npm|yarn|pnpm|bun)$/, packageManager],
  [/^(?:turbo|lerna|nx)$/, taskRunner],
  [/^(?:concurrently|conc)$/, concurrently],
  [/^(?:npm-run-all2?|run-[sp])$/, runAll],
  [/^pm2(?:-runtime|-docker|-dev)?$/, pm2],
  [/^nodemon$/, nodemon],
  [/^tsc-watch$/, tscWatch],
  [/^nest$/, nest],
  [/^make$/, make],
  [/^mkdir$/, mkdir],
  [TOOLS, tool],
  [RUNNERS, runner],
  [WITHOUT_BEARING, () => {}],
];

const handlerOf = (name: string): Handler | undefined => KNOWN.find(([pattern]) => pattern.test(name))?.[1];

function run(follower: Follower, words: readonly string[], outer: Shell): void {
  const [first = "", ...rest] = words;
  const shell = structuredClone(outer);
  const [, variable, value = ""] = /^(\w+)=(.*)$/s.exec(first) ?? [];
  const name = basename(first)
    .replace(/^typeorm-ts-node-.*/, "typeorm")
    .replace(/(?<=.)@.*/, "");
  const handle = handlerOf(name);
  if (variable !== undefined) {
    setVariable(shell, variable, value);
    follower.run(rest, shell);
  } else if (first === "cd") follower.cd(rest[0] ?? "", outer);
  else if (first === "." || first === "source") source(follower, rest[0] ?? "", outer);
  else if (handle !== undefined) handle(follower, rest, shell, name);
  else if (!runFile(follower, first, rest, shell)) unknown(follower, words, shell);
}

function unknown(follower: Follower, words: readonly string[], shell: Shell): void {
  const [program = "", ...args] = words;
  const { root } = workspaceOf(shell.folder);
  const isInstalled = [shell.folder, root].some((each) =>
    existsSync(join(each, "node_modules/.bin", basename(program))),
  );
  if (isInstalled && !BUILDERS.test(basename(program)))
    follower.found.others.push(
      follower.launchOf({ program: basename(program), isBuilt: false }, args, shell),
    );
  follower.leaveOut(words);
}

export function follow(command: Command, place: CommandContext): Started {
  const follower = new Follower(place, { run, knows: (name) => handlerOf(name) !== undefined });
  const shell = { ...newShell(place.folder, { ...place.variables }), secrets: place.secrets };
  if (typeof command === "string") runScript(command, shell, follower);
  else follower.run(command, shell);
  return follower.found;
}

export const launchesOf = (command: Command, folder: string): FoundLaunch[] =>
  follow(command, { folder }).launches;
