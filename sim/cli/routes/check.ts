import { rejectAmbiguousNumber } from "../parse/parse-budget.ts";
import { wholeNumber } from "../parse/whole-number.ts";
import { choice, type FlagsOf, manyArguments, parsed, type Route, text, toggle } from "../route.ts";
import { json } from "./parameters.ts";

const parseSteps = limit(1_000_000_000, "steps");
const parseMemory = limit(1_048_576, "MiB");

export const check = {
  brief: "Check the consistency of a history recorded from any system",
  usage: ["FILE... [--model NAME|FILE] [--format NAME] [FLAGS]"],
  intro: `Checks whether recorded histories of any system are linearizable. Each key is
checked separately. A register whose written values are unique is checked
exactly in O(n log n). Other histories need a search, which is limited by steps
rather than time, so that the verdict is the same on every computer.

A violation comes with a counterexample: operations that contradict each other.
If the history would be valid with another initial value or another meaning of
nil, the output names the flag to use. A search that exceeds its budget ends as
"unknown", which is not a pass. --steps and --memory (512 MiB) set the budget.

FORMATS
  jsonl      one operation a line, as replay --export history writes it
  jepsen     Jepsen's log or history.txt. A read of nil means that the key was
             absent, and a failed cas without an error saw another value
  edn        history.edn from Jepsen or Knossos. A read of nil and a failed cas
             give no information about the value
  json       the same events as JSON, in a list or one a line
  porcupine  EDN with get, put and append
  porcupine-json
             Porcupine's operations as JSON: {"ClientId":0,"Input":{"Op":"put",
             "Key":"x","Value":"3"},"Call":10,"Output":{},"Return":19}

MODELS
  register (read, write, delete), cas-register (with cas [old new]), kv (get,
  put, append, delete), counter (add, inc, dec, read), set (add, remove,
  contains, read), queue (enqueue, dequeue), unordered-queue, lock (acquire,
  release)

  --model ./mine.ts loads your own: a file that exports
  model = defineModel({ ... }), with defineModel of cache-sim/system.

  Operations that change several rows together do not fit these models. The
  command detects and rejects such histories.

TRANSACTIONS
  Lists of reads and writes, as in [[:r x nil] [:append y 1]], are transactions:
  the command finds the anomalies of Adya and Elle, and explains each cycle.
  --expect names the isolation level that decides the exit code:
  read-uncommitted, read-committed, cursor-stability, read-atomic,
  consistent-view, snapshot-isolation, repeatable-read, serializable or
  strict-serializable (the default). The prefix strong-session- also requires
  each client's order, and the prefix strong- requires real-time order.

  --initial sets the initial state: the value of registers (nil by default), the
  elements of a set ([1 2]), the messages of logs ({1 [[0 "a"]]}), or a bank's
  balances or their total.

WORKLOADS OF JEPSEN AND MAELSTROM
  bank        transfer, read: the total is constant, no balance is negative
              (unless --overdraft), and some order of the transfers satisfies
              the isolation level. --expect totals skips the order, like Jepsen
  broadcast   broadcast, read: final reads have every acknowledged message
  queue       enqueue, dequeue, drain: every acknowledged entry comes out
  unique ids  generate: no id twice
  Also echo, kafka, and the G2 test of Adya.

  --expect eventual checks only the final state of a set, a counter or a queue
  (g-set, g-counter, pn-counter). It is the default for a counter with reads
  marked :final?. --expect linearizable checks every operation.

AMBIGUOUS HISTORIES
  The output says how the command read a history, and what it left out. If two
  readings give different verdicts, it asks you to choose one:
  --order  whether events are ordered by line or by timestamp
  --keys   whether each value is a pair of key and value, as in
           jepsen.independent, or there are no keys

LARGE HISTORIES
  A history of up to 256 MiB takes about seven times as much memory. The command
  splits a larger file by key into temporary files and checks them one by one.
  This needs the operations of each process in the order of their calls, and at
  most 256 MiB for one key. Give a larger history as an unpacked file, not on
  standard input.

FOLDERS
  A table verdicts.tsv (a line file<tab>linearizable, then a line with true or
  false for each history) names the histories and their expected verdicts.
  For transactions there may be columns of isolation levels, with valid or
  invalid. Without a table, the command checks all .jsonl, .log, .edn and .txt
  files, or if there are none the .json files.`,
  outro: `EXAMPLES
  cache-sim check history.edn --model cas-register
  cache-sim check history.edn --expect snapshot-isolation
  cache-sim check history.edn --html history.html
  cache-sim check results/ --json
  gunzip -c history.jsonl.gz | cache-sim check - --format jsonl

EXIT CODES
  0    every history is valid, or matches its verdict in verdicts.tsv
  1    a violation, or a verdict that differs from verdicts.tsv
  2    bad usage or an unreadable history, and no violation
  3    undecided: a search exceeded its budget, or too few operations
       succeeded. Codes 1 and 2 take precedence`,
  flags: {
    model: text("NAME|FILE", "Data model (auto-detected)"),
    format: text("NAME", "Format (auto-detected)"),
    initial: text("JSON", "Initial value"),
    nil: choice(["absent", "unknown"], "Meaning of a read of nil"),
    failedCas: choice(["mismatch", "ignored"], "Meaning of a failed cas"),
    order: choice(["lines", "times"], "How events are ordered"),
    keys: choice(["pairs", "none"], "Whether values have keys"),
    expect: text("LEVEL", "Required consistency level"),
    overdraft: toggle("Allow negative balances"),
    misses: choice(["strict", "evictable", "uninformative"], "Meaning of a miss"),
    skew: parsed(parseMillis, "MS", "Maximum clock skew, in ms"),
    steps: parsed(parseSteps, "N", "Step limit of a search"),
    memory: parsed(parseMemory, "MIB", "Search memory limit in MiB"),
    html: text("FILE.html", "Write an HTML diagram"),
    json,
  },
  positional: manyArguments("FILE", "History, folder, or - for standard input"),
} satisfies Route;

export type CheckFlags = FlagsOf<typeof check>;

function parseMillis(text: string): number {
  const ms = Number(rejectAmbiguousNumber(text));
  if (text.trim() === "" || !Number.isFinite(ms) || ms < 0) throw new Error("expected milliseconds, as in 5");
  return ms;
}

/** Creates a parser for a large integer, which may be written as `1,000,000`, `1_000_000` or `1e6`. */
function limit(max: number, unit: string): (text: string) => number {
  return (text) =>
    wholeNumber(1, max, unit)(String(Number(rejectAmbiguousNumber(text).replaceAll(/[_,]/g, ""))));
}
