/**
 * Walks through a shell script as it would run on a first start, and passes each simple command to the caller. Nothing is
 * executed: every command is assumed to succeed, and only tests of variables and files can fail.
 */
import {
  type AndOr,
  type CommandArgument,
  parse,
  type PipelineNode,
  type Statement,
  type TestExpression,
  type Word,
  type WordPart,
} from "unbash";
import type { Variables } from "../draft.ts";

/** A marker for text that is unknown or must not be written out, such as a command's output or a secret. */
export const UNKNOWN = "\0";

export interface Shell {
  /** The working directory, as a path on this computer. */
  folder: string;
  /** All shell variables, whether exported or not. */
  readonly variables: Variables;
  /** The variables that the script has exported. */
  readonly env: Variables;
  /** The env files that commands have loaded. */
  readonly envFiles: string[];
  /** The positional parameters: `$1`, `$2` and so on. */
  args: readonly string[];
  readonly stdin?: readonly string[];
}

export interface Commands {
  /** Handles every command that is not a shell builtin, plus `cd` and `source`, which modify `shell`. */
  run(words: readonly string[], shell: Shell): void;
  /** Calls `work`, and treats the commands in it as background jobs. */
  inBackground(work: () => void): void;
  exists(path: string, shell: Shell): boolean;
  /** Whether to follow the command after `echo TEXT |`. Off for start scripts, where it usually just tests the text. */
  readonly takesInput?: boolean;
}

type Compound =
  PipelineNode | AndOr | { readonly type: "CompoundList"; readonly commands: readonly Statement[] };

const CALLS_MAX = 100;

/** Whether `text` matches a glob pattern. `*` stops at `separator`, but `**` does not. */
export function matches(pattern: string, text: string, separator = ""): boolean {
  const source = pattern.replaceAll(/\*\*|[*?.+^${}()|[\]\\]/g, (sign) =>
    sign === "**" ? ".*" : sign === "*" ? `[^${separator}]*` : sign === "?" ? "." : `\\${sign}`,
  );
  return new RegExp(`^${source}$`, "s").test(text);
}

/** Splits a command into words and removes quotes, without expansion. Returns undefined if it needs a shell, as `a && b` does. */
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

function expanded(word: Word, shell: Pick<Shell, "variables" | "args">): string {
  function valueOf(name: string): string | undefined {
    if (name === "@" || name === "*") return shell.args.join(" ");
    if (name === "#") return String(shell.args.length);
    return /^[1-9]$/.test(name)
      ? shell.args[Number(name) - 1]
      : /^[A-Za-z_]/.test(name)
        ? shell.variables[name]
        : UNKNOWN;
  }
  function textOf(part: WordPart): string {
    if (part.type === "DoubleQuoted" || part.type === "LocaleString") return part.parts.map(textOf).join("");
    if (part.type === "SimpleExpansion") return valueOf(part.text.slice(1)) ?? "";
    if (part.type === "ParameterExpansion") {
      const { parameter, operation, prefix } = part;
      const value = valueOf(parameter);
      if (prefix !== undefined) return UNKNOWN;
      if (operation === undefined) return value ?? "";
      if (operation.type !== "Default") return value === undefined ? "" : UNKNOWN;
      const isSet = value !== undefined && (value !== "" || !operation.operator.startsWith(":"));
      if (operation.operator.endsWith("+")) return isSet ? expanded(operation.operand, shell) : "";
      if (isSet) return value;
      if (operation.operator.endsWith("?")) return UNKNOWN;
      const other = expanded(operation.operand, shell);
      if (operation.operator.endsWith("=")) shell.variables[parameter] = other;
      return other;
    }
    return "value" in part ? part.value : part.type === "BraceExpansion" ? part.text : UNKNOWN;
  }
  return word.parts === undefined ? word.value : word.parts.map(textOf).join("");
}

/** Splits a Dockerfile line into words, removing quotes and expanding variables. */
export function expandedWords(text: string, variables: Variables): string[] {
  const [{ command } = {}] = parse(`: ${text}`).commands;
  if (command?.type !== "Command") return [];
  return command.args.flatMap((word) =>
    word.type === "Word" ? expanded(word, { variables, args: [] }) : [],
  );
}

/** Expands a word into fields. An unquoted variable is split at whitespace, so it may yield any number of them. */
function fieldsOf(word: CommandArgument, shell: Shell): readonly string[] {
  if (word.type === "Assignment")
    return [`${word.name}=${word.value.type === "Word" ? expanded(word.value, shell) : UNKNOWN}`];
  if (/^"?\$(?:@|\{@\})"?$/.test(word.text)) return shell.args;
  const text = expanded(word, shell);
  return word.parts?.length === 1 && word.text.startsWith("$") && !word.text.startsWith("$'")
    ? text.split(/\s+/).filter(Boolean)
    : [text];
}

/** Returns the lines that `echo` or `printf` would print, or undefined for other commands. */
function printedBy(
  { name, args }: Extract<PipelineNode, { type: "Command" }>,
  shell: Shell,
): string[] | undefined {
  const words = args.flatMap((each) => fieldsOf(each, shell));
  const unescaped = (text: string): string => text.replaceAll("\\n", "\n");
  const [first = "", ...rest] = words;
  if (name?.value === "echo") {
    const text = (/^-[ne]+$/.test(first) ? rest : words).join(" ");
    return (/^-n?e/.test(first) ? unescaped(text) : text).split("\n");
  }
  if (name?.value !== "printf") return undefined;
  let text = "";
  do text += unescaped(first).replaceAll("%s", () => rest.shift() ?? "");
  while (rest.length > 0 && first.includes("%s"));
  return text.replace(/\n$/, "").split("\n");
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
  const script = parse(
    [
      text.replaceAll("\r\n", "\n").trimEnd(),
      ...extra.map((word) => `'${word.replaceAll("'", "'\\''")}'`),
    ].join(" "),
  );
  const functions = new Map<string, Compound>();
  const inherited = new Set(Object.keys(start.variables));
  let [isOver, exportsAll, calls] = [false, false, 0];

  function compare(words: readonly string[], shell: Shell): boolean {
    const [first = "", second = "", third = ""] = words;
    for (const joint of ["-o", "-a"]) {
      const at = words.indexOf(joint, 1);
      if (at < 0) continue;
      const [left, right] = [compare(words.slice(0, at), shell), compare(words.slice(at + 1), shell)];
      return joint === "-o" ? left || right : left && right;
    }
    if (first === "!") return !compare(words.slice(1), shell);
    if (words.length === 3) {
      const order = Math.sign(Number(first) - Number(third));
      const byOperator: Record<string, boolean> = {
        "-eq": order === 0,
        "-ne": order !== 0,
        "-gt": order > 0,
        "-ge": order >= 0,
        "-lt": order < 0,
        "-le": order <= 0,
      };
      return byOperator[second] ?? matches(third, first) === (second !== "!=");
    }
    if (first === "-z") return second === "";
    return first === "-n"
      ? second !== ""
      : words.length === 2
        ? commands.exists(second, shell)
        : first !== "";
  }

  function test(node: TestExpression, shell: Shell): boolean {
    if (node.type === "TestUnary") return compare([node.operator, expanded(node.operand, shell)], shell);
    if (node.type === "TestBinary")
      return compare([expanded(node.left, shell), node.operator, expanded(node.right, shell)], shell);
    if (node.type === "TestGroup") return test(node.expression, shell);
    if (node.type === "TestNot") return test(node.operand, shell) === (node.negations.length % 2 === 0);
    return node.operands[node.operator === "&&" ? "every" : "some"]((each) => test(each, shell));
  }

  function builtIn([name = "", ...rest]: readonly string[], shell: Shell): boolean | undefined {
    if (name === "[" || name === "test") return compare(name === "[" ? rest.slice(0, -1) : rest, shell);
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
    // Continue after a failing `exit`. It usually means that a variable or file is missing, which a boot will reveal.
    else if (name === "exit") isOver = (rest[0] ?? "0") === "0";
    else if (name !== "false") return undefined;
    return name !== "false";
  }

  function simple(node: Extract<PipelineNode, { type: "Command" }>, outer: Shell): boolean {
    const words = [...(node.name === undefined ? [] : [node.name]), ...node.args].flatMap((each) =>
      fieldsOf(each, outer),
    );
    const assignments = node.prefix.filter((each) => each.type === "Assignment");
    const shell = words.length > 0 && assignments.length > 0 ? structuredClone(outer) : outer;
    for (const { name, value } of assignments) {
      const given = value.type === "Word" ? expanded(value, shell) : UNKNOWN;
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
          commands.takesInput === true && first?.type === "Command" ? printedBy(first, shell) : undefined;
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
        shell.variables[node.name.value] =
          node.wordlist?.flatMap((each) => fieldsOf(each, shell))[0] ?? UNKNOWN;
        return run(node.body, shell);
      case "Case": {
        const word = expanded(node.word, shell);
        const item = node.items.find(({ pattern }) =>
          pattern.some((each) => matches(expanded(each, shell), word)),
        );
        return item === undefined || run(item.body, shell);
      }
      case "TestCommand":
        return test(node.expression, shell);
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

/** Returns the words of each command in a script that runs inside an image. All file existence tests are false. */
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
