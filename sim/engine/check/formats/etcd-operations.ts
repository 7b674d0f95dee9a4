import { fieldsOf, isText, listOf, numberOf, requestIn, responseIn, textOf, valueOf } from "./etcd-fields.ts";
import { type EtcdChange, type EtcdOperation, isEtcdRead, shownRequest } from "./etcd-request.ts";
import { resolveIndeterminate } from "./etcd-unanswered.ts";
import { type ExactFields, parseExactJson } from "./exact-json.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data, RecordedOperation } from "./recorded-history.ts";
import type { Piece } from "./split-lines.ts";

/**
 * Reads the client reports of etcd's robustness tests, which are Porcupine operations with a request as
 * `Input` and a response as `Output`. Defragmentations, compactions and failed reads are skipped, because
 * they carry no information. Watch events (`Responses`) show which of the requests without a response took
 * effect.
 */
export async function* etcdOperations(pieces: AsyncIterable<Piece>): AsyncGenerator<RecordedOperation> {
  const operations: EtcdOperation[] = [];
  const changes: EtcdChange[] = [];
  for await (const { text, line } of pieces) {
    const fields = parseExactJson(text, line);
    if (fields.names.includes("Responses")) {
      for (const change of changesIn(fields)) changes.push(change);
      continue;
    }
    const operation = operationOf(fields, line);
    if (operation !== null) operations.push(operation);
  }
  for (const { request, response, ...operation } of resolveIndeterminate(operations, changes)) {
    yield { ...operation, ...shownRequest(request), output: response as Data };
  }
}

function changesIn(watch: ExactFields): EtcdChange[] {
  const responses = listOf(watch.exact("Responses"));
  return responses.flatMap((response) =>
    listOf(fieldsOf(response)["Events"]).map((event): EtcdChange => {
      const { Type: type, Key: key, Value: value, Revision: revision } = fieldsOf(event);
      const isPut = type === "put-operation" || type === "put";
      const change = { key: textOf(key), revision: numberOf(revision) };
      return isPut ? { ...change, f: "put", value: valueOf(value) } : { ...change, f: "delete" };
    }),
  );
}

function operationOf(fields: ExactFields, line: number): EtcdOperation | null {
  const timeUs = (name: "Call" | "Return"): number => {
    const digits = fields.digits(name);
    if (/^\d+$/.test(digits)) return Number(digits) / 1000;
    throw new HistoryProblem(line, `${name}: expected nanoseconds, got ${excerpt(digits || "nothing")}`);
  };
  const [callUs, returnUs] = [timeUs("Call"), timeUs("Return")];
  if (returnUs < callUs)
    throw new HistoryProblem(line, "the operation returns before its call, according to its timestamps");
  const request = requestIn(fieldsOf(fields.exact("Input")), line);
  if (request === null) return null;
  if (!fields.has("Output")) throw new HistoryProblem(line, "no Output field (etcd's response)");
  const output = fieldsOf(fields.exact("Output"));
  // Older reports have only `Err`, without an error message.
  const hasFailed =
    isText(output["Error"]) || isText(output["ClientError"]) || (output["Err"] ?? null) !== null;
  if (hasFailed && isEtcdRead(request)) return null;
  return {
    line,
    process: fields.digits("ClientId") || "0",
    key: null,
    request,
    response: hasFailed ? null : responseIn(output),
    result: hasFailed ? "indeterminate" : "ok",
    callAt: 0,
    returnAt: 0,
    callUs,
    returnUs: hasFailed ? Number.POSITIVE_INFINITY : returnUs,
  };
}
