/**
 * Collects the programs that a shell command would start, and resolves the paths in it. `commands.ts`
 * interprets each command.
 */
import { existsSync } from "node:fs";
import { isAbsolute, join } from "../../nodejs/host/paths.ts";
import { filterFields } from "../../workloads/openapi/json.ts";
import { isFile, type Launch, type Variables } from "../draft.ts";
import { type Located, packageOf, pathInBuild } from "./locate.ts";
import { type Commands, type Shell, UNKNOWN } from "./shell.ts";

export interface FoundLaunch extends Launch, Located {
  readonly cwd: string;
  readonly envFiles: readonly string[];
  /** Whether later commands run concurrently with this program, instead of waiting for it to exit. */
  isBackground?: boolean;
  /** The program's name and instance count, as configured in a process manager such as PM2. */
  name?: string;
  count?: number;
}

export interface CommandContext {
  readonly folder: string;
  /** The environment variables. Secret values are replaced with `UNKNOWN`. */
  readonly variables?: Readonly<Variables>;
  /** Maps a path in the Docker image to a path on this computer. */
  readonly hostPath?: (path: string) => string | undefined;
  readonly prefersBuild?: boolean;
  /** Whether the user supplied the command with `--setup`. */
  readonly isSetup?: boolean;
  /** The secrets that `variables` contain as plain text, because a `--setup` command may pass them on. */
  readonly secrets?: readonly string[];
}

export interface Started {
  /** The Node.js programs that the command starts, in order. */
  readonly launches: FoundLaunch[];
  /** Commands from installed packages that are not recognized as servers or migration tools. */
  readonly others: FoundLaunch[];
  /** The commands, options and variables that could not be represented in `launches`. */
  readonly leftOut: string[];
  /** Build outputs that the command needs but that do not exist, and whose sources were not found. */
  readonly unbuilt: string[];
  /** The folders that the command creates with `mkdir`. */
  readonly folders: string[];
}

const DEPTH_MAX = 16;
const COMMANDS_MAX = 10_000;
const WORDS_SHOWN = 3;

export class Follower implements Commands {
  readonly found: Started = { launches: [], others: [], leftOut: [], unbuilt: [], folders: [] };
  readonly place: CommandContext;
  readonly takesInput: boolean;
  readonly programs: Programs;
  private depth = 0;
  private count = 0;

  constructor(place: CommandContext, programs: Programs) {
    [this.place, this.programs] = [place, programs];
    this.takesInput = place.isSetup === true;
  }

  run(words: readonly string[], shell: Shell): void {
    if (words.length === 0 || this.depth > DEPTH_MAX || ++this.count > COMMANDS_MAX) return;
    this.depth++;
    this.programs.run(this, words, shell);
    this.depth--;
  }

  inBackground(work: () => void): void {
    const { length } = this.found.launches;
    work();
    const last = this.found.launches.slice(length).at(-1);
    if (last !== undefined) last.isBackground = true;
  }

  exists(path: string, shell: Shell): boolean {
    return this.pathsOf(path, shell).slice(0, 1).some(existsSync);
  }

  /**
   * Returns the local files that a path may refer to. Without a known mapping, `/app/src/a.js` may be
   * `src/a.js` or `a.js`.
   */
  pathsOf(given: string, { folder }: Shell): string[] {
    // Drop an unknown leading folder, as in `node "$(dirname "$0")/cli.js"`.
    const path = given.startsWith(`${UNKNOWN}/`) ? given.slice(UNKNOWN.length) : given;
    if (!isAbsolute(path)) return [join(folder, path)];
    const parts = path.split("/").slice(1);
    const mapped = this.place.hostPath?.(path);
    return [
      ...(mapped === undefined ? [] : [mapped]),
      ...parts.map((_, at) => join(folder, ...parts.slice(at))),
    ];
  }

  leaveOut(words: readonly string[]): void {
    this.found.leftOut.push(words.slice(0, WORDS_SHOWN).join(" ").replaceAll(UNKNOWN, "…"));
  }

  launchOf(located: Located, args: readonly string[], shell: Shell): FoundLaunch {
    const isKnown = (text: string): boolean => !text.includes(UNKNOWN);
    for (const [name, value] of Object.entries(shell.env))
      if (!isKnown(value) && this.place.variables?.[name] !== value) this.leaveOut([`${name}=${value}`]);
    // If an option's value is unknown, drop the option too.
    const isKept = (word: string, at: number): boolean =>
      isKnown(word) && (!word.startsWith("-") || isKnown(args[at + 1] ?? ""));
    if (!args.every(isKept)) this.leaveOut(args.filter((word, at) => !isKept(word, at)));
    const isSource = located.isBuilt && pathInBuild(located.program) === undefined;
    const isInBuild = !existsSync(shell.folder) || (isSource && pathInBuild(shell.folder) !== undefined);
    return {
      ...located,
      args: args.filter(isKept),
      env: filterFields(shell.env, (value, name) => isKnown(value) && name !== "PATH"),
      cwd: isInBuild ? (packageOf(shell.folder) ?? this.place.folder) : shell.folder,
      envFiles: shell.envFiles,
      ...(shell.stdin?.every(isKnown) === true && { stdin: shell.stdin }),
    };
  }

  cd(path: string, shell: Shell): void {
    // Stay in the current folder if the target is unknown, as in `cd "$(dirname "$0")"`.
    if (path.includes(UNKNOWN)) return;
    const paths = this.pathsOf(path, shell);
    shell.folder =
      paths.find(existsSync) ?? (isAbsolute(path) ? this.place.hostPath?.(path) : paths[0]) ?? shell.folder;
  }

  envFile(path: string, shell: Shell): void {
    const paths = this.pathsOf(path, shell);
    shell.envFiles.push(paths.find(isFile) ?? (paths[0] as string));
  }
}

interface Programs {
  knows(name: string): boolean;
  run(follower: Follower, words: readonly string[], shell: Shell): void;
}
