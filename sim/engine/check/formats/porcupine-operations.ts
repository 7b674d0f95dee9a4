import { createClockTexts } from "./clock-texts.ts";
import { type ExactFields, parseExactJson } from "./exact-json.ts";
import { keyText } from "./history-event.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data, RecordedOperation } from "./recorded-history.ts";
import type { Piece } from "./split-lines.ts";

/**
 * Reads Porcupine operations as Go serializes them to JSON: `ClientId`, `Input`, `Call`, `Output` and
 * `Return`. The shape of `Input` and `Output` depends on the program. We support
 * `{"Op":"put","Key":"x","Value":"3"}` and `{"Value":"4"}`, with field names in any case.
 */
export async function* porcupineOperations(pieces: AsyncIterable<Piece>): AsyncGenerator<RecordedOperation> {
  const toNs = createClockTexts("Call and Return");
  for await (const { text, line } of pieces) {
    const operation = parseExactJson(text, line, plainName);
    const time = (name: "call" | "return"): number => {
      const ns = toNs(operation.digits(name), line);
      if (ns === undefined)
        throw new HistoryProblem(line, `no ${name === "call" ? "Call" : "Return"}, a time`);
      return ns / 1000;
    };
    const input = inputOf(operation, line);
    // A return time of math.MaxInt64 means that the operation never returned.
    const isOpen = operation.digits("return") === "9223372036854775807";
    const callUs = time("call");
    const returnUs = isOpen ? Number.POSITIVE_INFINITY : time("return");
    if (returnUs < callUs)
      throw new HistoryProblem(line, "the operation returns before its call, according to its timestamps");
    yield {
      line,
      process: operation.digits("clientid") || "0",
      ...input,
      output: isOpen ? null : outputOf(operation.value("output"), line),
      result: isOpen ? "indeterminate" : "ok",
      callAt: 0,
      returnAt: 0,
      callUs,
      returnUs,
    };
  }
}

/** Normalizes a field name, so that `ClientId`, `clientId` and `client_id` are the same. */
function plainName(name: string): string {
  return name.replaceAll("_", "").toLowerCase();
}

function fieldsOf(value: Data): Readonly<Record<string, Data>> | null {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return null;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [plainName(name), part]));
}

const ADVICE = "write the history in another form (cache-sim check --help)";

function inputOf(operation: ExactFields, line: number): Pick<RecordedOperation, "f" | "key" | "input"> {
  const input = operation.value("input");
  const { op, key = null, value = null, ...others } = fieldsOf(input) ?? {};
  const [other] = Object.keys(others);
  if (typeof op !== "string" || other !== undefined) {
    throw new HistoryProblem(
      line,
      `expected an Input with Op, a name, and perhaps Key and Value, got ${excerpt(JSON.stringify(input))}: ${ADVICE}`,
    );
  }
  return { f: op.toLowerCase(), key: key === null ? null : keyText(key), input: value };
}

function outputOf(output: Data, line: number): Data {
  const fields = fieldsOf(output);
  if (fields === null) return output;
  const { value = null, ...others } = fields;
  const [other] = Object.keys(others);
  if (other === undefined) return value;
  throw new HistoryProblem(
    line,
    `expected an Output with Value alone, got ${excerpt(JSON.stringify(output))}: ${ADVICE}`,
  );
}
