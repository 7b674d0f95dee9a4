/** The state that a bash script's commands change: variables, files and output. */
import posix from "node:path/posix";
import type { Assignment } from "unbash";
import { isUnknown } from "../recorded-request.ts";
import { escaped, fieldsOf, keyOf, listed, type Scope, textOf, type Variable } from "./bash-words.ts";
import { type ReadFile, UNREAD } from "./options.ts";

const TEXT_LENGTH_MAX = 20_000_000;

type Jump = "break" | "continue" | "return" | "exit";

export class State {
  variables = new Map<string, Variable>();
  readonly tables = new Set<string>();
  args: readonly string[] | undefined;
  /** The previous values of the variables that the current function has declared as local. */
  shadowed: Map<string, Variable | undefined> | undefined;
  /** The unread part of standard input, or undefined if it is unknown. */
  input: string | undefined;
  output = "";
  folder = ".";
  /** A pending `break`, `continue`, `return` or `exit`. Commands are skipped while it is set. */
  jump: Jump | undefined;
  /** Whether a branch with an unknown condition may have exited the current loop. */
  mayHaveLeft = false;
  /** The number of enclosing conditions whose result is unknown. */
  doubtCount = 0;
  /** The files that the script has written. They exist only in memory. */
  private readonly files = new Map<string, string>();
  private readonly readFile: ReadFile;

  constructor(readFile: ReadFile) {
    this.readFile = readFile;
  }

  private pathOf(name: string): string {
    return posix.isAbsolute(name) ? name : posix.join(this.folder, name);
  }

  readonly read: ReadFile = (name) => {
    if (name === "/dev/null") return "";
    if (name !== "-" && name !== "/dev/stdin")
      return this.files.get(this.pathOf(name)) ?? this.readFile(this.pathOf(name));
    const { input } = this;
    this.input &&= "";
    return input;
  };

  write(name: string, text: string): void {
    this.files.set(this.pathOf(name), bounded(text));
  }

  print(text: string): void {
    this.output = bounded(this.output + text);
  }

  /** An unknown folder is assumed to be the script's own, as in `cd "$(dirname "$0")"`. */
  changeFolder(name: string): void {
    this.folder = isUnknown(name) ? "." : this.pathOf(name);
  }

  assign({ name, value, index, append }: Assignment, scope: Scope): void {
    if (value.type === "Word") {
      const [text, key] = [textOf(value, scope), keyOf(name, index, scope)];
      const items = new Map(this.variables.get(name));
      this.variables.set(
        name,
        items.set(key, bounded((append === true ? (items.get(key) ?? "") : "") + text)),
      );
      return;
    }
    const items = new Map(append === true ? this.variables.get(name) : []);
    for (const element of value.elements) {
      const [, key, text = ""] =
        (element.text.startsWith("[") && /^\[(.*?)\]=(.*)$/s.exec(textOf(element, scope))) || [];
      if (key !== undefined) items.set(key, text);
      else for (const field of fieldsOf(element, scope)) items.set(String(items.size), field);
    }
    this.variables.set(name, items);
  }

  /** Calls `work`, then restores the variables that it declared as local. */
  withLocals<T>(work: () => T): T {
    const outer = this.shadowed;
    const own = (this.shadowed = new Map<string, Variable | undefined>());
    const result = work();
    for (const [name, value] of own) {
      if (value === undefined) this.variables.delete(name);
      else this.variables.set(name, value);
    }
    this.shadowed = outer;
    return result;
  }

  declare(name: string): void {
    if (this.shadowed?.has(name) === false) this.shadowed.set(name, this.variables.get(name));
  }

  inSubshell<T>(work: () => T): T {
    const { variables, args, folder, shadowed } = this;
    [this.variables, this.shadowed] = [new Map(variables), undefined];
    const result = work();
    Object.assign(this, { variables, args, folder, shadowed, jump: undefined });
    return result;
  }

  /** Runs `work` and returns what it prints. */
  captured(work: () => unknown): string {
    const before = this.output;
    this.output = "";
    work();
    const { output } = this;
    this.output = before;
    return output;
  }

  /**
   * Runs every branch, though a real run would take only one. Variables that differ between branches become
   * unknown.
   */
  inEach(branches: readonly (() => unknown)[]): undefined {
    const { variables: before, args } = this;
    this.doubtCount++;
    const ends = branches.map((branch) => {
      Object.assign(this, { variables: new Map(before), args, jump: undefined });
      return { output: this.captured(branch), variables: this.variables, args: this.args, jump: this.jump };
    });
    this.doubtCount--;
    this.mayHaveLeft ||= ends.some(({ jump }) => jump !== undefined && jump !== "continue");
    const alive = ends.filter(({ jump }) => jump !== "exit");
    this.jump =
      alive.length > 0 && alive.every(({ jump }) => jump === alive[0]?.jump) ? alive[0]?.jump : undefined;
    [this.variables, this.args] = [before, alive[0]?.args ?? args];
    for (const name of new Set(alive.flatMap(({ variables }) => [...variables.keys()]))) {
      const values = [...new Set(alive.flatMap(({ variables }) => variables.get(name) ?? []))];
      const texts = values.map((value) => [...value.values()].join(UNREAD));
      before.set(name, new Set(texts).size === 1 ? (values[0] as Variable) : listed([oneOf(texts)]));
    }
    const outputs = [...new Set(alive.map(({ output }) => output).filter(Boolean))];
    this.print(outputs.length > 1 ? oneOf(outputs) : (outputs[0] ?? ""));
    return undefined;
  }

  /** Emulates the `read` built-in. Returns whether a line was read, or undefined if that is unknown. */
  readLine(words: readonly string[], unknown: () => string): boolean | undefined {
    const flags = words.filter((each) => each.startsWith("-")).join("");
    const names = words.filter((each) => /^[A-Za-z_]\w*$/.test(each));
    const isWhole = flags.includes("d") && words.includes("");
    const { input } = this;
    if (input === undefined || isUnknown(input) || /[^-rsa]/.test(isWhole ? flags.replace("d", "") : flags)) {
      for (const name of names) this.variables.set(name, listed([unknown()]));
      return undefined;
    }
    const end = isWhole ? -1 : input.indexOf("\n");
    const line = end < 0 ? input : input.slice(0, end);
    this.input = end < 0 ? "" : input.slice(end + 1);
    const separators = this.variables.get("IFS")?.get("0") ?? " \t\n";
    const [spaces, others] = [/\S/g, /\s/g].map((each) => `[${escaped(separators.replaceAll(each, ""))}]`);
    const gap = `${spaces}*${others}${spaces}*|${spaces}+`;
    let rest = (flags.includes("r") ? line : line.replaceAll(/\\(.)/g, "$1")).replaceAll(
      new RegExp(`^${spaces}+|${spaces}+$`, "g"),
      "",
    );
    for (const [at, name] of (names.length > 0 ? names : ["REPLY"]).entries()) {
      const [field = "", after = ""] =
        at < names.length - 1 ? rest.split(new RegExp(`(?:${gap})([^]*)`)) : [rest];
      this.variables.set(name, listed(flags.includes("a") ? field.split(new RegExp(gap)) : [field]));
      rest = after;
    }
    return end >= 0;
  }
}

const bounded = (text: string): string => (text.length > TEXT_LENGTH_MAX ? UNREAD : text);

/**
 * Merges differing branch values. Prefers an unknown value (such as an id from a response) over another
 * branch's default.
 */
const oneOf = (texts: readonly string[]): string => texts.find(isUnknown) ?? UNREAD;
