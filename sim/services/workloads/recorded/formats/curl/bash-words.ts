/**
 * Bash word expansion: variables, arrays, arithmetic and braces. Used for curl scripts, and by `init` for
 * start commands.
 */
import type { ArithmeticExpression, ParameterExpansionPart, ParsedScript, Word, WordPart } from "unbash";
import { tryOr } from "../../../../../engine/kernel/try-or.ts";
import { hasUnknown } from "../recorded-request.ts";
import { UNREAD } from "./options.ts";

/**
 * A variable's items by key. A scalar has only the key `0`. Assignments replace the map instead of mutating
 * it.
 */
export type Variable = ReadonlyMap<string, string>;

export interface Scope {
  readonly variables: {
    get(name: string): Variable | undefined;
    set(name: string, value: Variable): unknown;
  };
  /** The names of associative arrays. */
  readonly tables: ReadonlySet<string>;
  /** `$1`, `$2` and so on. Undefined outside a function, because the script's own arguments are unknown. */
  readonly args: readonly string[] | undefined;
  /** Returns the placeholder for a variable that the script does not set. */
  unset(name: string): string;
  /** Returns a placeholder for a value that is computed from an unknown value. */
  unknown(): string;
  outputOf(script: ParsedScript | undefined): string;
  /** Returns the name of a virtual file that holds the script's output, for `<(...)`. */
  fileOf(script: ParsedScript | undefined): string;
  /**
   * The result of `${NAME:?}` where bash would stop with an error. By default the variable expands as `$NAME`
   * does.
   */
  readonly missing?: string;
  /**
   * Whether the text contains a secret. A secret is not cut or changed, since the result would not be
   * recognized as one.
   */
  hasSecret?(text: string): boolean;
}

export const listed = (items: readonly string[]): Variable =>
  new Map(items.map((item, at) => [String(at), item]));

/** Whether the text contains a value that only a real run of the script could determine. */
export const isUndetermined = (text: string): boolean => hasUnknown(text) || text.includes(UNREAD);

/**
 * A quoted string, unquoted (`loose`) text that is subject to word splitting, or null for the gap between two
 * array items.
 */
type Piece = string | { readonly loose: string } | null;

const ITEMS_MAX = 1000;

/** Expands a word without word splitting, as in an assignment. */
export const textOf = (word: Pick<Word, "value" | "parts">, scope: Scope): string =>
  piecesOf(word, scope, true)
    .map((piece) => (typeof piece === "string" ? piece : (piece?.loose ?? " ")))
    .join("");

/** Expands a word into arguments, with brace expansion and word splitting. */
export function fieldsOf(word: Word, scope: Scope): string[] {
  const at = word.parts?.findIndex(({ type }) => type === "BraceExpansion") ?? -1;
  const braces = word.parts?.[at];
  if (braces !== undefined)
    return itemsInBraces(braces.text.slice(1, -1)).flatMap((value) =>
      fieldsOf({ ...word, parts: word.parts?.with(at, { ...braces, type: "Literal", value }) }, scope),
    );
  const separators = scope.variables.get("IFS")?.get("0")?.replaceAll(UNREAD, "") ?? " \t\n";
  const fields: (string | undefined)[] = [undefined];
  const append = (text: string): void => void fields.push((fields.pop() ?? "") + text);
  for (const piece of piecesOf(word, scope, false)) {
    if (piece === null) fields.push(undefined);
    else if (typeof piece === "string") append(piece);
    else if (word.parts?.length !== 1 && scope.hasSecret?.(piece.loose) === true) append(piece.loose);
    else
      for (const [index, text] of piece.loose.split(new RegExp(`[${escaped(separators)}]`)).entries()) {
        if (index > 0) fields.push(undefined);
        if (text !== "") append(text);
      }
  }
  return fields.filter((field) => field !== undefined);
}

function itemsInBraces(inner: string): string[] {
  const [, from = "", to] = /^(\d+)\.\.(\d+)$/.exec(inner) ?? [];
  if (to === undefined) return /[{}$`'"\\]|^[^,]*$/.test(inner) ? [UNREAD] : inner.split(",");
  const width = /^0\d/.test(from) ? Math.max(from.length, to.length) : 0;
  return sequence(Number(from), Number(to), Math.sign(Number(to) - Number(from)) || 1).map((each) =>
    each.padStart(width, "0"),
  );
}

/**
 * Stops after `ITEMS_MAX` items and appends `UNREAD`, so that a command which needs more is reported as left
 * out.
 */
export function sequence(from: number, to: number, step: number): string[] {
  const length = Math.min(Math.floor((to - from) / step) + 1, ITEMS_MAX + 1);
  return Array.from({ length }, (_, at) => (at === ITEMS_MAX ? UNREAD : String(from + at * step)));
}

function piecesOf(
  word: Pick<Word, "value" | "parts">,
  scope: Scope,
  isQuoted: boolean,
  isOperand = false,
): Piece[] {
  const piece = (text: string): Piece => (isQuoted ? text : { loose: text });
  if (word.parts === undefined) return [isOperand ? piece(word.value) : word.value];
  return word.parts.flatMap((part): Piece | Piece[] => {
    switch (part.type) {
      case "Literal":
        return isOperand ? piece(part.value) : part.value;
      case "SingleQuoted":
      case "AnsiCQuoted":
        return part.value;
      case "DoubleQuoted":
      case "LocaleString":
        return piecesOf({ value: "", parts: part.parts }, scope, true);
      case "Glob":
      case "BraceExpansion": {
        const inner = part.parts && textOf({ value: "", parts: part.parts }, scope);
        return inner === undefined ? part.text : `${part.text[0]}${inner}${part.text.at(-1)}`;
      }
      case "SimpleExpansion":
        return parameter({ parameter: part.text.slice(1) }, scope, isQuoted);
      case "ParameterExpansion":
        return parameter(part, scope, isQuoted);
      case "CommandExpansion":
        return piece(scope.outputOf(part.script).replace(/\n+$/, ""));
      case "ArithmeticExpansion":
        return String(numberOf(part.expression, scope) ?? scope.unknown());
      case "ProcessSubstitution":
        return scope.fileOf(part.script);
      case "ExtendedGlob":
        return UNREAD;
    }
  });
}

export function keyOf(name: string, index: Word | undefined, scope: Scope): string {
  const text = index === undefined ? "0" : textOf(index, scope);
  if (scope.tables.has(name)) return text;
  const at = wordNumber(text, scope) ?? NaN;
  return String(at < 0 ? (scope.variables.get(name)?.size ?? 0) + at : at);
}

type Expansion = Pick<ParameterExpansionPart, "parameter"> & Partial<ParameterExpansionPart>;

/** Returns the parameter's values, or undefined if it is not set. */
function itemsOf({ parameter: name, index, prefix }: Expansion, scope: Scope): readonly string[] | undefined {
  const { args, variables } = scope;
  if (name === "@" || name === "*") return args ?? [];
  if (name === "#") return [String(args?.length ?? 0)];
  if (name === "?") return [scope.unknown()];
  const variable = /^[1-9]\d*$/.test(name)
    ? listed(args?.slice(Number(name) - 1, Number(name)) ?? [])
    : variables.get(name);
  if (/^[@*]$/.test(index?.text ?? ""))
    return variable && [...(prefix === "!" ? variable.keys() : variable.values())];
  const key = keyOf(name, index, scope);
  const item = key === "NaN" ? UNREAD : variable?.get(key);
  return item === undefined ? undefined : [item];
}

function parameter(expansion: Expansion, scope: Scope, isQuoted: boolean): Piece[] {
  const { parameter: name, index, prefix, operation } = expansion;
  const spread = /^[@*]$/.exec(index?.text ?? name)?.[0];
  const piecesFrom = (texts: readonly string[]): Piece[] =>
    (spread === "*" ? [texts.join(" ")] : texts).flatMap((text, at) => [
      ...(at > 0 ? [null] : []),
      isQuoted ? text : { loose: text },
    ]);
  const found = itemsOf(expansion, scope);
  const isUnreadArray =
    index !== undefined &&
    scope.variables.get(name)?.get("0") === UNREAD &&
    scope.variables.get(name)?.size === 1;
  if (isUnreadArray || (prefix === "!" && spread === undefined)) return [UNREAD];
  if (operation?.type === "Default") {
    const { operator, operand } = operation;
    const isSet =
      found !== undefined && found.length > 0 && (found.join("") !== "" || !operator.startsWith(":"));
    if (operator.endsWith("=") && !isSet) {
      const text = textOf(operand, scope);
      scope.variables.set(name, listed([text]));
      return piecesFrom([text]);
    }
    if (operator.endsWith(isSet ? "+" : "-")) return piecesOf(operand, scope, isQuoted, true);
    if (operator.endsWith("+")) return piecesFrom([""]);
    if (!isSet && scope.missing !== undefined) return [scope.missing];
  }
  const isKnownEmpty =
    scope.variables.get(name) !== undefined || (/^[1-9]/.test(name) && scope.args !== undefined);
  const items = found ?? [isKnownEmpty ? "" : scope.unset(name)];
  if (prefix === "#" && spread !== undefined) return [String(items.length)];
  if (prefix === "#") return [items.some(isUndetermined) ? scope.unknown() : String(items[0]?.length)];
  if (operation === undefined || operation.type === "Default") return piecesFrom(items);
  if (operation.type === "Slice" && spread !== undefined)
    return piecesFrom(sliced(index === undefined ? ["", ...items] : items, operation, scope) ?? [UNREAD]);
  return piecesFrom(items.map((item) => changed(item, operation, scope)));
}

type Operation = NonNullable<ParameterExpansionPart["operation"]>;

function sliced(
  items: readonly string[],
  { offset, length }: Operation & { type: "Slice" },
  scope: Scope,
): string[] | undefined {
  const start = wordNumber(textOf(offset, scope), scope);
  const count = length === undefined ? Infinity : wordNumber(textOf(length, scope), scope);
  return start === undefined || count === undefined ? undefined : items.slice(start).slice(0, count);
}

function changed(text: string, operation: Operation, scope: Scope): string {
  if (isUndetermined(text)) {
    // A trailing slash can be removed even if the text before it is unknown.
    if (operation.type === "Remove" && operation.operand.text === "/" && operation.operator.startsWith("%"))
      return text.replace(/\/$/, "");
    return /^\d+$/.test(text) ? scope.unknown() : UNREAD;
  }
  if (scope.hasSecret?.(text) === true) return UNREAD;
  if (operation.type === "Slice") return sliced(Array.from(text), operation, scope)?.join("") ?? UNREAD;
  if (operation.type === "CaseModification" && operation.operand === undefined)
    return text.replace(operation.operator.length === 1 ? /^./s : /^.*/s, (part) =>
      operation.operator.startsWith("^") ? part.toUpperCase() : part.toLowerCase(),
    );
  if (operation.type === "Remove") {
    const { operator, operand } = operation;
    const pattern = patternOf(operand, scope);
    const sources = {
      "#": `^${pattern.replaceAll("[^]*", "[^]*?")}([^]*)`,
      "##": `^${pattern}([^]*)`,
      "%": `^([^]*)${pattern}$`,
      "%%": `^([^]*?)${pattern}$`,
    };
    return pattern.includes(UNREAD) ? UNREAD : text.replace(new RegExp(sources[operator]), "$1");
  }
  if (operation.type !== "Replace") return UNREAD;
  const { operator, pattern, replacement } = operation;
  const source = `${operator === "/#" ? "^" : ""}${patternOf(pattern, scope)}${operator === "/%" ? "$" : ""}`;
  if (source.includes(UNREAD)) return UNREAD;
  return text.replace(new RegExp(source, operator === "//" ? "g" : ""), () => textOf(replacement, scope));
}

export const escaped = (text: string): string => text.replaceAll(/[\\^$.*+?()[\]{}|-]/g, "\\$&");

const CLASSES: Readonly<Record<string, string>> = {
  space: "\\s",
  digit: "\\d",
  alpha: "A-Za-z",
  alnum: "A-Za-z\\d",
};

/** Converts a bash glob pattern to regular expression source. */
export function patternOf(word: Word, scope: Scope): string {
  const sourceOf = (part: WordPart): string => {
    if (part.type !== "Glob") return escaped(textOf({ value: "", parts: [part] }, scope));
    if (part.kind !== "bracket") return part.kind === "star" ? "[^]*" : "[^]";
    const inner = part.text
      .slice(1, -1)
      .replaceAll(
        /\[:(\w+):\]|[\\\]]|^!/g,
        (all, name: string = "") => CLASSES[name] ?? (all === "!" ? "^" : escaped(all)),
      );
    return tryOr(() => new RegExp(`[${inner}]`).source, "[]");
  };
  return word.parts?.map(sourceOf).join("") ?? escaped(word.value);
}

function wordNumber(text: string, scope: Scope): number | undefined {
  const name = /^\s*\$?([A-Za-z_]\w*)\s*$/.exec(text)?.[1];
  const at = /^\$(\d)$/.exec(text)?.[1];
  let value = at === undefined ? text : scope.args?.[Number(at) - 1];
  if (name !== undefined) value = scope.variables.get(name)?.get("0") ?? scope.unset(name);
  return value !== undefined &&
    /^\s*(?:-?[1-9]\d*|0|)\s*$/.test(value) &&
    !isUndetermined(value) &&
    scope.hasSecret?.(value) !== true
    ? Number(value)
    : undefined;
}

const OPERATORS: Readonly<Record<string, (a: number, b: number) => number | boolean>> = {
  "+": (a, b) => a + b,
  "-": (a, b) => a - b,
  "*": (a, b) => a * b,
  "/": (a, b) => Math.trunc(a / b),
  "%": (a, b) => a % b,
  "<": (a, b) => a < b,
  "<=": (a, b) => a <= b,
  ">": (a, b) => a > b,
  ">=": (a, b) => a >= b,
  "==": (a, b) => a === b,
  "!=": (a, b) => a !== b,
  "&&": (a, b) => a !== 0 && b !== 0,
  "||": (a, b) => a !== 0 || b !== 0,
  ",": (_, b) => b,
};

export function computed(operator: string, a: number | undefined, b: number | undefined): number | undefined {
  const result = a === undefined || b === undefined ? NaN : Number(OPERATORS[operator]?.(a, b));
  return Number.isSafeInteger(result) ? result : undefined;
}

/** Evaluates an arithmetic expression. Returns undefined if its value is unknown. */
export function numberOf(node: ArithmeticExpression | undefined, scope: Scope): number | undefined {
  const assign = (target: ArithmeticExpression, value: number | undefined): number | undefined => {
    if (target.type === "ArithmeticWord")
      scope.variables.set(target.value, listed([String(value ?? scope.unknown())]));
    return value;
  };
  switch (node?.type) {
    case undefined:
      return undefined;
    case "ArithmeticWord":
      return wordNumber(textOf(node, scope), scope);
    case "ArithmeticCommandExpansion":
      return wordNumber(scope.outputOf(node.script), scope);
    case "ArithmeticGroup":
      return numberOf(node.expression, scope);
    case "ArithmeticTernary": {
      const test = numberOf(node.test, scope);
      return test === undefined ? undefined : numberOf(test === 0 ? node.alternate : node.consequent, scope);
    }
    case "ArithmeticUnary": {
      const { operator, operand, prefix } = node;
      const value = numberOf(operand, scope);
      if (operator.length === 1) return computed(operator === "!" ? "==" : operator, 0, value);
      const next = assign(operand, computed(operator.slice(1), value, 1));
      return prefix ? next : value;
    }
    case "ArithmeticBinary": {
      const { operator, left, right } = node;
      if (operator === "=") return assign(left, numberOf(right, scope));
      const assigns = /^[^<>=!]=$/.test(operator);
      const value = computed(
        assigns ? operator.slice(0, 1) : operator,
        numberOf(left, scope),
        numberOf(right, scope),
      );
      return assigns ? assign(left, value) : value;
    }
  }
}
