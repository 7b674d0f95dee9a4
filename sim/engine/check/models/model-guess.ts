import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { isGuardedInsert, isTransaction } from "../formats/transaction-parts.ts";
import { isCompareAndSet, isPair } from "../formats/keyed-values.ts";
import { isKnownOperation, models, WORKLOAD_OPERATIONS } from "./index.ts";
import type { Model } from "./model.ts";
import { createOddOperations } from "./odd-operations.ts";

export interface ModelGuess {
  note(operation: RecordedOperation): void;
  /**
   * Returns the model that the user named, or else the first that fits all operations.
   *
   * @throws HistoryProblem if no model fits, or the operations span several objects
   */
  choose(given?: GivenModel): Model;
}

export interface GivenModel {
  readonly model?: Model | undefined;
  /** The initial value of each object. */
  readonly initial?: Data | undefined;
}

/**
 * Operations are tested against the models in batches of this size. Testing them one by one would cost more
 * than the check.
 */
const NOTED_MAX = 1000;

const TRANSACTIONS =
  "these are transactions, which read and write several keys at once: they are not judged here, where each " +
  "operation is about one object; checkRecording of cache-sim/sim judges them";
const TRANSFERS =
  "these are transfers between accounts: whether the balances add up is not judged here, where each operation is " +
  "about one object; checkRecording of cache-sim/sim judges them";

export function createModelGuess(): ModelGuess {
  const lineOf = new Map<string, number>();
  let transactionLine: number | null = null;
  let candidates = models;
  const noted: RecordedOperation[] = [];
  const odd = createOddOperations();
  const reads = new UnwrittenShapes();

  /** Drops the candidate models that do not fit the buffered operations, and empties the buffer. */
  function sift(): void {
    const names = new Set(noted.map(({ f }) => f));
    candidates = candidates.filter(
      (model) => [...names].every((f) => Object.hasOwn(model.names, f)) && model.fits(noted),
    );
    noted.length = 0;
  }

  return {
    note(operation) {
      const { f, input, output, line } = operation;
      if (!lineOf.has(f)) lineOf.set(f, line);
      odd.note(operation);
      reads.note(operation);
      if (isTransaction(input) || isTransaction(output) || isGuardedInsert(f, input))
        transactionLine ??= line;
      if (noted.push(operation) === NOTED_MAX) sift();
    },
    choose({ model, initial } = {}) {
      // A user's own model may define transactions itself, so histories with transactions are not rejected
      // for it.
      const isOwn = model !== undefined && !models.includes(model);
      if (transactionLine !== null && !isOwn) throw new HistoryProblem(transactionLine, TRANSACTIONS);
      if (model !== undefined) return model;
      sift();
      const transferLine = lineOf.get("transfer");
      const [first] = candidates;
      if (transferLine !== undefined) throw new HistoryProblem(transferLine, TRANSFERS);
      if (first === undefined) throw unknownOperations(lineOf);
      const problem = reads.problemFor(first, initial) ?? odd.problemFor(first);
      if (problem !== null) throw problem;
      return first;
    },
  };
}

function unknownOperations(lineOf: ReadonlyMap<string, number>): HistoryProblem {
  const names = [...lineOf.keys()];
  const isTransactional = names.some((name) => /^(?:txn|tx|transaction)s?$/i.test(name));
  const [line = 1] = lineOf.values();
  if (isTransactional) {
    return new HistoryProblem(
      line,
      "transactions are lists of reads and writes, as in [[:r x nil] [:append y 1] [:w z 2]]: other kinds of steps are not supported",
    );
  }
  const special = names.find((name) => WORKLOAD_OPERATIONS.includes(name));
  if (special !== undefined) {
    return new HistoryProblem(
      line,
      `no model knows ${special}: check judges it in a history of at most 256 MiB that has only generate, only echo, or ` +
        `only enqueue, dequeue and drain; this one has ${names.join(", ")}`,
    );
  }
  const known = models.map((model) => `${model.name} (${Object.keys(model.names).join(", ")})`).join("; ");
  return new HistoryProblem(
    line,
    `no model knows all the operations of this history (${names.join(", ")}): there are ${known}; --model takes the ` +
      `file of a custom model as well${names.every(isKnownOperation) ? "" : "; only a process called nemesis is left out"}`,
  );
}

/**
 * The structure of a value. Maps with different keys have different shapes, which exposes writes that update
 * only part of a map.
 */
type Shape = "list" | "single" | `map ${string}`;

const READS: ReadonlySet<string> = new Set(["read", "get"]);
const UNWRITTEN_LIST =
  "a read returns a list, and nobody writes one: perhaps rows of a table, or several versions; say --model set if " +
  "these are the members of a set, or --model register if it is one value";
const UNWRITTEN_MAP =
  "a read returns a map, and nobody writes one with the same names: perhaps balances of accounts, or other rows that " +
  "change together, which are not judged here; say --model register if it is one value";

/**
 * Detects reads that return a list or map that nobody writes, which suggests that the object is not a
 * register.
 */
class UnwrittenShapes {
  private readonly written = new Set<Shape>();
  private readonly read = new Map<Shape, number>();

  note({ f, input, output, line }: RecordedOperation): void {
    if (READS.has(f)) {
      const shape = shapeOf(output);
      if (shape !== null && !this.read.has(shape)) this.read.set(shape, line);
    } else {
      const values = isCompareAndSet(f) && isPair(input) ? input : [input];
      for (const value of values) this.written.add(shapeOf(value) ?? "single");
    }
  }

  /**
   * @param initial the initial value of the object
   * @returns null if the reads are plausible for this model
   */
  problemFor({ isRegister }: Model, initial: Data | undefined): HistoryProblem | null {
    if (!isRegister) return null;
    for (const [shape, line] of this.read) {
      if (shape === "single" || this.written.has(shape) || shapeOf(initial ?? null) === shape) continue;
      return new HistoryProblem(line, shape === "list" ? UNWRITTEN_LIST : UNWRITTEN_MAP);
    }
    return null;
  }
}

function shapeOf(value: Data): Shape | null {
  if (value === null) return null;
  if (Array.isArray(value)) return "list";
  return typeof value === "object" ? `map ${Object.keys(value).sort().join(" ")}` : "single";
}
