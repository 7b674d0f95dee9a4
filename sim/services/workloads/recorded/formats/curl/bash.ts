/**
 * Interprets a bash script without running any program. A program's output is treated as an unknown value. If
 * a condition depends on an unknown value, every branch is interpreted.
 */
import { plainText } from "@phyxius/text";
import {
  type AndOr,
  type Case,
  type Command,
  type CompoundList,
  forEachChild,
  type If,
  parse,
  type ParsedScript,
  type PipelineNode,
  type Redirection,
  type SyntaxNode,
} from "unbash";
import { WorkloadError } from "../../../generated-workload.ts";
import { hasUnknown } from "../recorded-request.ts";
import { printedBy } from "./bash-output.ts";
import { State } from "./bash-state.ts";
import { conditionOf, joined, matches, not, type Status, testOf } from "./bash-tests.ts";
import { fieldsOf, isUndetermined, listed, numberOf, patternOf, type Scope, textOf } from "./bash-words.ts";
import { fileNameOf } from "./bodies.ts";
import { type ReadFile, UNREAD } from "./options.ts";
import { type Range, repaired } from "./pasted.ts";
import { isCurl, placesIn, type Transcript } from "./transcript.ts";

type Node = PipelineNode | AndOr | CompoundList | ParsedScript;

const PASSES_MAX = 1000;
const DEPTH_MAX = 50;
/** The interpreter's step limit. One more step is allowed for each character of the script. */
const STEPS_MAX = 200_000;
/** Programs that run their remaining arguments as a command. */
const WRAPPER = /^(?:command|builtin|exec|env|sudo|doas|timeout|gtimeout|time|nice|nohup|stdbuf)$/;
const SHELL = /^(?:ba|da|z)?sh$/;

export function readBash(source: string, transcript: Transcript, readFile: ReadFile): void {
  // Trim spaces after a here-document's closing delimiter, or the here-document would swallow the rest of the
  // script.
  const ends = new Set([...source.matchAll(/<<-? *['"\\]?(\w+)/g)].map(([, word]) => word));
  const closed = source.replaceAll(/^(\t*(\w+))[^\S\n]+$/gm, (line, kept: string, word: string) =>
    ends.has(word) ? kept : line,
  );
  const text = repaired(closed, "\\", quotedIn);
  new Bash(transcript, new State(readFile), text).readAll();
}

function nodesIn(root: SyntaxNode): SyntaxNode[] {
  const nodes = [root];
  for (const node of nodes) forEachChild(node, (child) => void nodes.push(child));
  return nodes;
}

function quotedIn(text: string): Range[] {
  const nodes = nodesIn(parse(text));
  const data = nodes.flatMap((node): readonly SyntaxNode[] => {
    if (node.type === "SingleQuoted" || node.type === "AnsiCQuoted") return [node];
    if (node.type !== "DoubleQuoted" && node.type !== "HereDocBody") return [];
    return node.parts?.filter(({ type }) => type === "Literal") ?? [node];
  });
  return data.map(({ pos, end }) => [pos, end]);
}

class Bash {
  private readonly transcript: Transcript;
  private readonly state: State;
  private readonly text: string;
  private readonly functions = new Map<string, Node>();
  private readonly places = new Map<Command, string>();
  private readonly reached = new Set<Command>();
  /** The call stack as source locations, such as `line 3`, innermost last. */
  private readonly callers: string[] = [];
  private place = "line 1";
  private stepCount = 0;
  /** The command registered with `trap ... EXIT`. */
  private onExit: { readonly text: string; readonly place: string } | undefined;

  constructor(transcript: Transcript, state: State, text: string) {
    [this.transcript, this.state, this.text] = [transcript, state, text];
  }

  readAll(): void {
    const placeAt = placesIn(this.text);
    const script = this.load(this.text, placeAt);
    if (typeof script === "number")
      throw new WorkloadError(
        `${placeAt(script)}: no valid shell command: is a quote missing, or the end of a here-document?`,
      );
    this.run(script);
    this.state.jump = undefined;
    if (this.onExit !== undefined) {
      this.place = this.onExit.place;
      this.script(this.onExit.text, undefined);
    }
    for (const [command, place] of this.places)
      if (!this.reached.has(command) && this.mayRunCurl(command, new Set()))
        this.transcript.leaveOut(
          place,
          "the script does not reach this line when run without arguments or variables",
        );
  }

  /** Parses the script. Returns the offset of the first syntax error instead, if there is one. */
  private load(text: string, placeAt: (offset: number) => string): ParsedScript | number {
    const script = parse(text);
    const queue: [SyntaxNode, number | undefined][] = [[script, undefined]];
    for (const [node, outer] of queue) {
      // A nested script's offsets refer to its own source, so report its errors at `outer`, its offset in the
      // whole text.
      const [error] = node.type === "Script" ? (node.errors ?? []) : [];
      if (error !== undefined) return outer ?? error.pos;
      if (node.type === "HereDoc" && node.closing === undefined) return outer ?? node.pos;
      if (node.type === "Command") this.places.set(node, placeAt(outer ?? node.pos));
      forEachChild(node, (child) => {
        queue.push([
          child,
          outer ?? (child.type === "Script" && child.source !== undefined ? node.pos : undefined),
        ]);
      });
    }
    return script;
  }

  private mayRunCurl({ name, args }: Command, seen: Set<Node>): boolean {
    const body = this.functions.get(name?.value ?? "");
    if (body !== undefined && !seen.has(body))
      return (
        seen.add(body) && nodesIn(body).some((node) => node.type === "Command" && this.mayRunCurl(node, seen))
      );
    if (name === undefined || /^(?:echo|printf)$/.test(name.value)) return false;
    const variable = this.state.variables.get(/\$\{?(\w+)/.exec(name.text)?.[1] ?? "")?.get("0") ?? "";
    return [variable, name.text, ...args.map(({ text }) => text)].some((each) => /\bcurl\b/i.test(each));
  }

  /**
   * Returns the context for expanding words. With `isCondition`, variables that the script does not set
   * expand to the empty string.
   */
  private scope(isCondition = false): Scope {
    const { state, transcript } = this;
    const outputOf = (script: ParsedScript | undefined): string => {
      const { place } = this;
      const output =
        script === undefined ? UNREAD : state.captured(() => state.inSubshell(() => this.run(script)));
      this.place = place;
      return output;
    };
    return {
      get variables() {
        return state.variables;
      },
      get args() {
        return state.args;
      },
      tables: state.tables,
      unset: (name) =>
        name === "RANDOM" ? transcript.output() : isCondition ? "" : transcript.unknown(name),
      unknown: transcript.output,
      outputOf,
      fileOf(script) {
        const name = `/dev/fd/${script?.pos}`;
        state.write(name, outputOf(script));
        return name;
      },
    };
  }

  private run(node: Node): Status {
    const { state } = this;
    if (state.jump !== undefined) return undefined;
    if (++this.stepCount > STEPS_MAX + this.text.length)
      throw new WorkloadError(`${this.place}: the script repeats too much: make its loops shorter`);
    switch (node.type) {
      case "Command":
        return this.simple(node);
      case "Script":
      case "CompoundList":
        return node.commands.reduce<Status>((status, { command, background }) => {
          if (state.jump !== undefined) return status;
          return background === true ? state.inSubshell(() => this.run(command)) : this.run(command);
        }, true);
      case "AndOr":
        return this.andOr(node);
      case "Pipeline":
        return node.prefixes
          .filter(({ type }) => type === "Negation")
          .reduce(not, this.pipeline(node.commands));
      case "Redirected":
        return this.redirected(node.redirects, () => this.run(node.command));
      case "If":
        return this.branch([node, ...node.elif], node.else);
      case "Case":
        return this.choose(textOf(node.word, this.scope()), node.items);
      case "While":
        return this.loop(
          () => (node.kind === "while" ? this.run(node.clause) : not(this.run(node.clause))),
          node.body,
        );
      case "For":
      case "Select": {
        const items = node.wordlist?.flatMap((word) => fieldsOf(word, this.scope())) ?? [
          ...(state.args ?? []),
        ];
        const next = (item = items.shift()): boolean =>
          item !== undefined && Boolean(state.variables.set(node.name.value, listed([item])));
        return this.loop(next, node.body, true);
      }
      case "ArithmeticFor": {
        let step = node.initialize;
        return this.loop(() => {
          numberOf(step, this.scope());
          step = node.update;
          return node.test === undefined || isNonZero(numberOf(node.test, this.scope()));
        }, node.body);
      }
      case "ArithmeticCommand":
        return isNonZero(numberOf(node.expression, this.scope(true)));
      case "TestCommand":
        return conditionOf(node.expression, this.scope(true));
      case "Function":
        this.functions.set(node.name.value, node.body);
        return true;
      case "Subshell":
      case "Coproc":
        return state.inSubshell(() => this.run(node.body));
      case "BraceGroup":
        return this.run(node.body);
    }
  }

  private either(status: Status, onSuccess: () => Status, onFailure: () => Status): Status {
    if (this.state.jump !== undefined) return status;
    if (status === undefined) return this.state.inEach([onSuccess, onFailure]);
    return status ? onSuccess() : onFailure();
  }

  /**
   * Evaluates `&&` and `||`. Each command is interpreted at most once, so a long chain does not take
   * exponential time.
   */
  private andOr({ commands, operators }: AndOr): Status {
    return commands.reduce<Status>((status, command, at) => {
      const run = (): Status => this.run(command);
      if (at === 0) return run();
      return operators[at - 1] === "&&"
        ? this.either(status, run, () => false)
        : this.either(status, () => true, run);
    }, true);
  }

  private branch([first, ...rest]: readonly Pick<If, "clause" | "then">[], last: Node | undefined): Status {
    if (first === undefined) return last === undefined || this.run(last);
    return this.either(
      this.run(first.clause),
      () => this.run(first.then),
      () => this.branch(rest, last),
    );
  }

  private choose(text: string, [first, ...rest]: Case["items"]): Status {
    if (first === undefined) return true;
    const all = first.pattern.map((word) => matches(text, patternOf(word, this.scope())));
    const status = joined(false, all);
    return this.either(
      status,
      () => this.run(first.body),
      () => this.choose(text, rest),
    );
  }

  /** If the loop condition is unknown, as when polling for a response, the body is interpreted once. */
  private loop(goesOn: () => Status, body: Node, isFinite = false): Status {
    const { state } = this;
    const outer = state.mayHaveLeft;
    state.mayHaveLeft = false;
    for (let count = 0; state.jump === undefined; count++) {
      const status = goesOn();
      if (status === false) break;
      if (count === PASSES_MAX && !isFinite) {
        this.transcript.leaveOut(this.place, `only ${PASSES_MAX} passes of its loop are read`);
        break;
      }
      this.run(body);
      const jump = state.jump as State["jump"];
      if (jump === "break" || jump === "continue") state.jump = undefined;
      if (jump === "break" || status === undefined || (state.mayHaveLeft && !isFinite)) break;
    }
    state.mayHaveLeft = outer;
    return undefined;
  }

  private pipeline(commands: readonly Node[]): Status {
    const { state } = this;
    const [{ input }, last] = [state, commands.at(-1) as Node];
    if (commands.length === 1) return this.run(last);
    for (const command of commands.slice(0, -1))
      state.input = state.captured(() => state.inSubshell(() => this.run(command)));
    const status = state.inSubshell(() => this.run(last));
    state.input = input;
    return status;
  }

  private redirected(redirects: readonly Redirection[], work: () => Status): Status {
    const { state } = this;
    const outer = state.input;
    let [hasInput, file] = [false, undefined as { name: string; before: string } | undefined];
    for (const redirect of redirects) {
      const { operator, descriptor } = redirect;
      const text =
        redirect.type === "HereDoc"
          ? this.hereDoc(redirect)
          : textOf(redirect.target ?? { value: "" }, this.scope());
      if (descriptor !== undefined && !("value" in descriptor && descriptor.value < 2)) continue;
      if (operator.startsWith("<")) {
        hasInput = true;
        state.input = operator === "<<<" ? `${text}\n` : operator.startsWith("<<") ? text : state.read(text);
      } else if (operator === ">&") file = { name: "/dev/null", before: "" };
      else file = { name: text, before: operator.endsWith(">>") ? (state.read(text) ?? "") : "" };
    }
    let status: Status;
    if (file === undefined) status = work();
    else state.write(file.name, file.before + state.captured(() => (status = work())));
    if (hasInput) state.input = outer;
    return status;
  }

  private hereDoc({ body, delimiter, operator }: Redirection & { type: "HereDoc" }): string {
    const value = delimiter?.quoted === true ? body.text : body.text.replaceAll(/\\\n|\\([$`\\])/g, "$1");
    const text = textOf({ value, parts: body.parts }, this.scope());
    return operator === "<<-" ? text.replaceAll(/^\t+/gm, "") : text;
  }

  private simple(node: Command): Status {
    const { state } = this;
    const { name, args, prefix, redirects } = node;
    this.reached.add(node);
    this.place = this.places.get(node) ?? this.place;
    const assignments = prefix.filter((each) => each.type === "Assignment");
    if (/^(?:local|declare|typeset|export|readonly)$/.test(name?.value ?? "")) return this.declaration(node);
    const scope = this.scope(name?.value === "[" || name?.value === "test");
    const words: string[] = [];
    let end = -1;
    for (const word of [...(name === undefined ? [] : [name]), ...args]) {
      const fields = word.type === "Word" ? fieldsOf(word, scope) : [word.text];
      // The parser splits `@<(command)` into two words, so rejoin adjacent words.
      if (word.pos === end) words.push((words.pop() ?? "") + (fields.shift() ?? ""));
      for (const field of fields) words.push(field);
      end = word.end;
    }
    if (words.length === 0) {
      for (const assignment of assignments) state.assign(assignment, scope);
      // A lone input redirection, as in `$(<file)`, prints the file.
      const prints = assignments.length === 0 && redirects.some(({ operator }) => operator === "<");
      this.redirected(redirects, () => void (prints && state.print(state.input ?? this.transcript.output())));
      return assignments.some(({ text }) => /\$\(|`/.test(text)) ? undefined : true;
    }
    const call = (): Status => this.redirected(redirects, () => this.call(words, node));
    if (assignments.length === 0) return call();
    return state.withLocals(() => {
      for (const assignment of assignments) {
        state.declare(assignment.name);
        state.assign(assignment, scope);
      }
      return call();
    });
  }

  private declaration({ name, args }: Command): Status {
    const { state } = this;
    const flags = args.map(({ text }) => (text.startsWith("-") ? text : "")).join("");
    const isLocal = /^(?:local|declare|typeset)$/.test(name?.value ?? "") && !flags.includes("g");
    for (const each of args) {
      const [variable = "", value] =
        each.type === "Word" ? textOf(each, this.scope()).split(/=(.*)/s) : [each.name];
      if (isLocal) state.declare(variable);
      if (flags.includes("A")) state.tables.add(variable);
      // Name references (`-n`) and case conversion (`-l`, `-u`) are not supported.
      if (/[nlu]/.test(flags)) state.variables.set(variable, listed([UNREAD]));
      else if (each.type === "Assignment") state.assign(each, this.scope());
      else if (value !== undefined || isLocal)
        state.variables.set(variable, listed(value === undefined ? [] : [value]));
    }
    return true;
  }

  private get fullPlace(): string {
    const caller = this.callers.findLast((each) => each !== this.place);
    return caller === undefined ? this.place : `${this.place} (called in ${caller})`;
  }

  private call(words: readonly string[], node: Command): Status {
    const { state } = this;
    const body = this.functions.get(words[0] ?? "");
    if (body === undefined) return this.builtIn(words) ?? this.program(words, node);
    const { args } = state;
    state.args = words.slice(1);
    const status = state.withLocals(() => this.nested(body));
    state.args = args;
    return status;
  }

  private giveUp(problem: string): Status {
    this.transcript.leaveOut(this.place, problem);
    return undefined;
  }

  private nested(node: Node): Status {
    const { state, place } = this;
    if (this.callers.length === DEPTH_MAX) return this.giveUp("its calls are nested too deeply");
    this.callers.push(place);
    const status = this.run(node);
    this.callers.pop();
    this.place = place;
    if (state.jump === "return") state.jump = undefined;
    return status;
  }

  /**
   * Runs a shell built-in. Returns undefined if the command is not an emulated built-in, or if its status is
   * unknown.
   */
  private builtIn([name = "", ...args]: readonly string[]): Status {
    const { state } = this;
    const [first] = args;
    if (name === "[" || name === "test") return testOf(name === "[" ? args.slice(0, -1) : args);
    if (name === "read") return state.readLine(args, this.transcript.output);
    if (name === "break" || name === "continue" || name === "return") state.jump = name;
    // Ignore an unconditional failing `exit`. It usually means that a variable is missing, which the replay
    // will ask for.
    else if (name === "exit") state.jump = (first ?? "0") === "0" || state.doubtCount > 0 ? name : undefined;
    else if (name === "trap" && args.includes("EXIT")) this.onExit = { text: first ?? "", place: this.place };
    else if (name === "shift") state.args &&= state.args.slice(Number(first ?? 1));
    else if (name === "set" && first === "--") state.args = args.slice(1);
    else if (name === "unset") for (const each of args) state.variables.set(each, listed([]));
    else if (name === "cd") state.changeFolder(first ?? ".");
    else if (name === "let" || name === "mapfile" || name === "readarray")
      for (const each of args) state.variables.set(each.replace(/\W.*/s, ""), listed([UNREAD]));
    else if (name === "printf" && first === "-v")
      state.variables.set(args[1] ?? "", listed([printedBy([name, ...args.slice(2)], state.read) ?? UNREAD]));
    else if (name !== "true" && name !== ":" && name !== "false") return undefined;
    if (name !== "return") return name !== "false";
    return first === undefined || isUndetermined(first) ? undefined : first === "0";
  }

  private program(words: readonly string[], node: Command): Status {
    const { state, transcript, fullPlace } = this;
    const [path = "", ...args] = words;
    const name = fileNameOf(path);
    if (
      /^(?:\[|test|read|return|which|type|hash)$/.test(name) ||
      (name === "command" && /^-v$/i.test(args[0] ?? ""))
    )
      return undefined;
    const inner = WRAPPER.test(name) ? wrappedIn(args) : [];
    if (inner.length > 0) return this.program(inner, node);
    if (name === "eval") return this.script(args.join(" "), state.args);
    if (name === "source" || name === ".") return this.script(state.read(args[0] ?? ""), state.args);
    if (SHELL.test(name) || name.endsWith(".sh")) {
      const at = SHELL.test(name)
        ? words.concat("").findIndex((each, index) => index > 0 && !each.startsWith("-"))
        : 0;
      const isText = words.slice(1, at).some((each) => /^-\w*c/.test(each));
      const text = isText ? words[at] : state.read(words[at] ?? "-");
      return state.inSubshell(() => this.script(text, words.slice(at + (isText ? 2 : 1))));
    }
    const printed = printedBy(words, state.read);
    state.print(printed ?? transcript.output());
    if (printed !== undefined) return true;
    if (isCurl(path)) this.curl(args, node);
    else if (isUndetermined(name) && args.length > 0 && (hasUnknown(args.join()) || /[-/]/.test(args.join())))
      transcript.leaveOut(
        fullPlace,
        "the command name is a variable without a known value: set it in the script",
      );
    else transcript.other(fullPlace, words);
    // These programs may overwrite their last argument, so that file's content becomes unknown.
    const editsInPlace = name === "sed" && args.some((each) => /^-(?:i|-in)/.test(each));
    if (editsInPlace || /^(?:tee|cp|mv)$/.test(name)) this.mayWrite(args.slice(-1));
    return undefined;
  }

  private mayWrite(files: readonly string[]): void {
    for (const file of files) this.state.write(file, this.transcript.output());
  }

  private curl(args: readonly string[], { end, redirects }: Command): void {
    const { state, transcript, fullPlace } = this;
    if (/^&[\w%]/.test(this.text.slice(end, end + 2)))
      transcript.leaveOut(fullPlace, "an & ends the command: put its URL in quotes");
    else if (state.input === undefined && redirects.some(({ operator }) => operator === "<"))
      transcript.leaveOut(
        fullPlace,
        "< names a file that cannot be read: if it begins a placeholder, put a value there",
      );
    else transcript.curl(fullPlace, args, state.read);
    this.mayWrite(args.filter((_, at) => /^(?:-[a-zA-Z]*o|--output)$/.test(args[at - 1] ?? "")));
  }

  /**
   * Runs a nested script (`eval`, `source`, `sh -c`). Its problems are reported at the line of the calling
   * command.
   */
  private script(text: string | undefined, args: readonly string[] | undefined): Status {
    const { state, place } = this;
    const script = text === undefined || /^\d+\s*$/.test(text) ? 0 : this.load(plainText(text), () => place);
    if (typeof script === "number") return this.giveUp("the script that it runs cannot be read");
    state.args = args;
    return this.nested(script);
  }
}

/**
 * Returns the command that a wrapper such as `env` or `timeout` runs, skipping options, durations and
 * assignments.
 */
function wrappedIn(args: readonly string[]): readonly string[] {
  const at = args.findIndex(
    (each, index) => isCurl(each) || !(/^[-\d]|^\w+=/.test(each) || /^-[a-z]$/i.test(args[index - 1] ?? "")),
  );
  return at < 0 ? [] : args.slice(at);
}

const isNonZero = (value: number | undefined): Status => (value === undefined ? undefined : value !== 0);
