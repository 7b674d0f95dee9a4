/**
 * Walks through a shell script as it would run on a first start, and passes each simple command to the
 * caller. Nothing is executed: every command is assumed to succeed, and only tests of variables and files can
 * fail.
 */
import {
  type AndOr,
  type Assignment,
  type Command,
  type CommandArgument,
  type CompoundList,
  parse,
  type PipelineNode,
  type Statement,
} from "unbash";
import { printedBy } from "../../workloads/recorded/formats/curl/bash-output.ts";
import { conditionOf, testOf } from "../../workloads/recorded/formats/curl/bash-tests.ts";
import {
  fieldsOf,
  listed,
  patternOf,
  type Scope,
  textOf,
} from "../../workloads/recorded/formats/curl/bash-words.ts";
import { UNREAD } from "../../workloads/recorded/formats/curl/options.ts";
import type { Variables } from "../draft.ts";

/** A marker for text that is unknown or must not be written out, such as a command's output or a secret. */
export const UNKNOWN = UNREAD;

export interface Shell {
  /** The working directory, as a path on this computer. */
  folder: string;
  readonly variables: Variables;
  /** The variables that the script has exported. */
  readonly env: Variables;
  readonly envFiles: string[];
  /** The positional parameters: `$1`, `$2` and so on. */
  args: readonly string[];
  readonly stdin?: readonly string[];
  /** The secrets that `variables` may contain as plain text. */
  readonly secrets?: readonly string[] | undefined;
}

export interface Commands {
  /** Handles every command that is not a shell builtin, plus `cd` and `source`, which modify `shell`. */
  run(words: readonly string[], shell: Shell): void;
  /** Calls `work`, and treats the commands in it as background jobs. */
  inBackground(work: () => void): void;
  exists(path: string, shell: Shell): boolean;
  /**
   * Whether to follow the command after `echo TEXT |`. Off for start scripts, where it usually just tests the
   * text.
   */
  readonly takesInput?: boolean;
}

type Compound = PipelineNode | AndOr | CompoundList;

const CALLS_MAX = 100;

/** Whether `text` matches a glob pattern. `*` stops at `separator`, but `**` does not. */
export function matches(pattern: string, text: string, separator = ""): boolean {
  const source = pattern.replaceAll(/\*\*|[*?.+^${}()|[\]\\]/g, (sign) =>
    sign === "**" ? ".*" : sign === "*" ? `[^${separator}]*` : sign === "?" ? "." : `\\${sign}`,
  );
  return new RegExp(`^${source}$`, "s").test(text);
}

/**
 * Splits a command into words and removes quotes, without expansion. Returns undefined if it needs a shell,
 * as `a && b` does.
 */
export function wordsOf(text: string): string[] | undefined {
  const words: string[] = [];
  let end = 0;
  for (const { command, background } of parse(text).commands) {
    if (command.type !== "Command" || background === true || command.redirects.length > 0) return undefined;
    if (text.slice(end, command.pos).includes(";")) return undefined;
    const all = [...command.prefix, ...(command.name === undefined ? [] : [command.name]), ...command.suffix];
    for (const word of all) {
      if (word.type === "Word") words.push(word.value);
      else if (word.type === "Assignment")
        words.push(`${word.name}=${word.value.type === "Word" ? word.value.value : ""}`);
    }
    end = command.end;
  }
  return words;
}

/**
 * Expands an unset variable to nothing, as bash does, and anything that only a real run could show to
 * `UNKNOWN`.
 */
function scopeOf({ variables, args, secrets = [] }: Shell): Scope {
  const unknown = (): string => UNKNOWN;
  return {
    variables: {
      get(name) {
        if (!/^[A-Za-z_]/.test(name) || name === "RANDOM") return listed([UNKNOWN]);
        return Object.hasOwn(variables, name) ? listed([variables[name] ?? ""]) : undefined;
      },
      set: (name, value) => (variables[name] = value.get("0") ?? ""),
    },
    tables: new Set(),
    args,
    unset: () => "",
    unknown,
    outputOf: unknown,
    fileOf: unknown,
    missing: UNKNOWN,
    hasSecret: (text) => secrets.some((secret) => secret !== "" && text.includes(secret)),
  };
}

/** Expands a word or an assigned value to one text. Arrays are not followed. */
const expanded = (value: Assignment["value"], shell: Shell): string =>
  value.type === "Word" ? textOf(value, scopeOf(shell)) : UNKNOWN;

/** Splits a Dockerfile line into words, removing quotes and expanding variables. */
export function expandedWords(text: string, variables: Variables): string[] {
  const [{ command } = {}] = parse(`: ${text}`).commands;
  if (command?.type !== "Command") return [];
  const shell = newShell("", variables);
  return command.args.flatMap((word) => (word.type === "Word" ? expanded(word, shell) : []));
}

function argumentsOf(words: readonly CommandArgument[], shell: Shell): string[] {
  return words.flatMap((word) =>
    word.type === "Word" ? fieldsOf(word, scopeOf(shell)) : `${word.name}=${expanded(word.value, shell)}`,
  );
}

/** Returns the lines that `echo` or `printf` would print, or undefined for other commands. */
function linesPrintedBy({ name, args }: Command, shell: Shell): string[] | undefined {
  if (name?.value !== "echo" && name?.value !== "printf") return undefined;
  const text = printedBy([name.value, ...argumentsOf(args, shell)], () => undefined);
  return text?.replace(/\n$/, "").split("\n");
}

export const newShell = (folder: string, variables: Variables, args: readonly string[] = []): Shell => ({
  folder,
  variables,
  env: {},
  envFiles: [],
  args,
});

export function setVariable(shell: Shell, name: string, value: string): void {
  shell.variables[name] = shell.env[name] = value;
}

/** @param extra arguments to append to the script's last command, as `npm start -- --fast` does */
export function runScript(
  text: string,
  start: Shell,
  commands: Commands,
  extra: readonly string[] = [],
): void {
  const quoted = extra.map((word) => `'${word.replaceAll("'", "'\\''")}'`);
  const script = parse([text.replaceAll("\r\n", "\n").trimEnd(), ...quoted].join(" "));
  const functions = new Map<string, Compound>();
  const inherited = new Set(Object.keys(start.variables));
  let [isOver, exportsAll, calls] = [false, false, 0];

  /** Looks for files on this computer, and assumes that an unknown value differs from any known one. */
  const guessIn =
    (shell: Shell) =>
    ([first = "", second = "", third]: readonly string[]): boolean =>
      third === undefined
        ? commands.exists(second, shell)
        : matches(third, first) !== ["!=", "-ne"].includes(second);

  function builtIn([name = "", ...rest]: readonly string[], shell: Shell): boolean | undefined {
    if (name === "[" || name === "test")
      return testOf(name === "[" ? rest.slice(0, -1) : rest, guessIn(shell));
    if (name === "export" || name === "local" || name === "readonly") {
      for (const [key = "", value = shell.variables[key]] of rest.map((each) => each.split(/=(.*)/s))) {
        if (key.includes(UNKNOWN)) commands.run(["export", "$(…)"], shell);
        else if (value !== undefined && name === "export") setVariable(shell, key, value);
        else if (value !== undefined) shell.variables[key] = value;
      }
    } else if (name === "set") {
      if (rest[0] === "--") shell.args = rest.slice(1);
      else if (/^[-+]\w*a/.test(rest[0] ?? "")) exportsAll = rest[0]?.startsWith("-") === true;
    } else if (name === "shift") shell.args = shell.args.slice(Number(rest[0] ?? 1));
    // Continue after a failing `exit`. It usually means a missing variable or file, which starting the
    // program will reveal.
    else if (name === "exit") isOver = (rest[0] ?? "0") === "0";
    else if (name !== "false") return undefined;
    return name !== "false";
  }

  function simple(node: Command, outer: Shell): boolean {
    const words = argumentsOf(node.name === undefined ? node.args : [node.name, ...node.args], outer);
    const assignments = node.prefix.filter((each) => each.type === "Assignment");
    const shell = words.length > 0 && assignments.length > 0 ? structuredClone(outer) : outer;
    for (const { name, value } of assignments) {
      const given = expanded(value, shell);
      if (words.length > 0 || exportsAll || inherited.has(name) || name in shell.env)
        setVariable(shell, name, given);
      else shell.variables[name] = given;
    }
    const [name = ":", ...args] = words;
    const body = functions.get(name);
    if (body !== undefined) return ++calls > CALLS_MAX || run(body, { ...shell, args });
    const status = builtIn(words, shell);
    if (status !== undefined || words.length === 0) return status ?? true;
    commands.run(words, shell);
    if (name === "exec" && args.length > 0) isOver = true;
    return true;
  }

  function runAll(statements: readonly Statement[], shell: Shell): boolean {
    let status = true;
    for (const { command, background } of statements) {
      if (isOver) break;
      if (background === true) commands.inBackground(() => apart(command, shell));
      else status = run(command, shell);
    }
    return status;
  }

  function apart(node: Compound, shell: Shell): boolean {
    const status = run(node, structuredClone(shell));
    isOver = false;
    return status;
  }

  /** Interprets a shell construct and returns whether it succeeds. A loop body runs at most once. */
  function run(node: Compound, shell: Shell): boolean {
    if (isOver) return true;
    switch (node.type) {
      case "Command":
        return simple(node, shell);
      case "CompoundList":
        return runAll(node.commands, shell);
      case "AndOr":
        return node.commands.reduce(
          (status, each, at) =>
            at === 0 || status === (node.operators[at - 1] === "&&") ? run(each, shell) : status,
          true,
        );
      case "Pipeline": {
        const [first, second] = node.commands;
        const stdin =
          commands.takesInput === true && first?.type === "Command"
            ? linesPrintedBy(first, shell)
            : undefined;
        if (stdin !== undefined && second !== undefined) return run(second, { ...shell, stdin });
        // Assume that the rest of a pipeline only formats the first command's output.
        const status = node.commands.slice(0, 1).every((each) => run(each, shell));
        return status === (node.prefixes.filter(({ type }) => type === "Negation").length % 2 === 0);
      }
      case "If": {
        const body = [node, ...node.elif].find(({ clause }) => run(clause, shell))?.then ?? node.else;
        return body === undefined || run(body, shell);
      }
      case "While":
        return run(node.clause, shell) !== (node.kind === "while") || run(node.body, shell);
      case "For":
        shell.variables[node.name.value] = argumentsOf(node.wordlist ?? [], shell)[0] ?? UNKNOWN;
        return run(node.body, shell);
      case "Case": {
        const word = expanded(node.word, shell);
        const item = node.items.find(({ pattern }) =>
          pattern.some((each) => new RegExp(`^${patternOf(each, scopeOf(shell))}$`).test(word)),
        );
        return item === undefined || run(item.body, shell);
      }
      case "TestCommand":
        return conditionOf(node.expression, scopeOf(shell), guessIn(shell)) === true;
      case "Function":
        functions.set(node.name.value, node.body);
        return true;
      case "Subshell":
        return apart(node.body, shell);
      case "Redirected":
        return run(node.command, shell);
      case "ArithmeticCommand":
        return true;
      case "BraceGroup":
      case "ArithmeticFor":
      case "Select":
      case "Coproc":
        return run(node.body, shell);
    }
  }
  runAll(script.commands, start);
}

/**
 * Returns the words of each command in a script that runs inside an image. All file existence tests are
 * false.
 */
export function commandsIn(
  text: string,
  variables: Variables,
  args?: readonly string[],
): (readonly string[])[] {
  const found: (readonly string[])[] = [];
  runScript(text, newShell("", variables, args), {
    run: (words) => void found.push(words),
    inBackground: (work) => work(),
    exists: () => false,
  });
  return found;
}
