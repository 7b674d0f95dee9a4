import type { EtcdCondition, EtcdRequest, EtcdResponse, EtcdResult, EtcdPart } from "./etcd-request.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data } from "./recorded-history.ts";

/** A request or response from etcd's robustness tests, as JSON with the field names of the Go structs. */

export type EtcdFields = Readonly<Record<string, Data>>;

/**
 * Parses a request. Returns null for defragmentation and compaction, which do not affect the checked state.
 */
export function requestIn(input: EtcdFields, line: number): EtcdRequest | null {
  const type = textOf(input["Type"]);
  if (type === "defragment" || type === "compact") return null;
  if (type === "range") {
    const range = fieldsOf(input["Range"]);
    const revision = numberOf(range["Revision"]);
    return { then: [getOf(range)], ...(revision > 0 && { at: revision }) };
  }
  if (type === "leaseGrant" || type === "leaseRevoke") {
    const lease = fieldsOf(input[type === "leaseGrant" ? "LeaseGrant" : "LeaseRevoke"]);
    return { then: [{ f: type === "leaseGrant" ? "grant" : "revoke", key: textOf(lease["LeaseID"]) }] };
  }
  if (type === "txn") {
    const txn = fieldsOf(input["Txn"]);
    const conditions = listOf(txn["Conditions"]).map((each) => conditionOf(fieldsOf(each)));
    const done = listOf(txn["OperationsOnSuccess"]).map((each) => partOf(fieldsOf(each), line));
    const otherwise = listOf(txn["OperationsOnFailure"]).map((each) => partOf(fieldsOf(each), line));
    return {
      ...(conditions.length > 0 && { if: conditions }),
      then: done,
      ...(otherwise.length > 0 && { else: otherwise }),
    };
  }
  throw new HistoryProblem(
    line,
    `Input.Type: expected range, txn, leaseGrant, leaseRevoke, defragment or compact, got ${excerpt(type)}`,
  );
}

function conditionOf(condition: EtcdFields): EtcdCondition {
  const key = textOf(condition["Key"]);
  const version = numberOf(condition["ExpectedVersion"]);
  return version > 0 ? { key, version } : { key, revision: numberOf(condition["ExpectedRevision"]) };
}

function partOf(operation: EtcdFields, line: number): EtcdPart {
  const type = textOf(operation["Type"]).replace(/-operation$/, "");
  // Older reports put the fields of range, put and delete directly in the operation.
  if (type === "range") return getOf(fieldsOf(operation["Range"] ?? operation));
  if (type === "delete") return { f: type, key: textOf(fieldsOf(operation["Delete"] ?? operation)["Key"]) };
  if (type === "put") {
    const put = fieldsOf(operation["Put"] ?? operation);
    const lease = textOf(put["LeaseID"] ?? 0);
    return {
      f: type,
      key: textOf(put["Key"]),
      value: valueOf(put["Value"]),
      ...(lease !== "0" && { lease }),
    };
  }
  throw new HistoryProblem(
    line,
    `expected an operation that is a range, a put or a delete, got ${excerpt(type)}`,
  );
}

function getOf(range: EtcdFields): EtcdPart {
  const key = textOf(range["Start"] ?? range["Key"]);
  const end = range["WithPrefix"] === true ? afterPrefix(key) : textOf(range["End"]);
  const limit = numberOf(range["Limit"]);
  return {
    f: "get",
    key,
    // In etcd, a zero byte as the end means that the range has no upper bound.
    ...(end !== "" && { end: end === "\0" ? LAST_KEY : end }),
    ...(end !== "" && limit > 0 && { limit }),
    ...(range["KeysOnly"] === true && { isKeysOnly: true }),
  };
}

const LAST_KEY = "\u{10ffff}";

/** The smallest key that sorts after all keys with this prefix. */
function afterPrefix(prefix: string): string {
  if (prefix === "") return LAST_KEY;
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}

export function responseIn(output: EtcdFields): EtcdResponse {
  const { Range: range, Txn: txn } = output;
  const isPartial = ["Persisted", "PartialResponse", "ResultUnknown"].some((name) => output[name] === true);
  const revision = Math.max(numberOf(output["Revision"]), numberOf(output["PersistedRevision"]));
  const results = isFields(range)
    ? [foundOf(range)]
    : listOf(fieldsOf(txn)["Results"]).map((each) => foundOf(fieldsOf(each)));
  return {
    ...(!isPartial && (isFields(range) || isFields(txn)) && { results }),
    ...(fieldsOf(txn)["Failure"] === true && { isElse: true }),
    ...(revision > 0 && { revision }),
  };
}

/**
 * Returns the pairs that a read found, or the number of deleted keys. A put yields 0, like a delete that
 * found nothing.
 */
function foundOf({ KVs: pairs, Count: count, Deleted: deleted }: EtcdFields): EtcdResult {
  if (!Array.isArray(pairs)) return numberOf(deleted);
  const found = pairs.map((pair) => {
    const { Key: key, Value: value, ModRevision: revision, Version: version } = fieldsOf(pair);
    const entry = [textOf(key), valueOf(value), numberOf(revision)] as const;
    return version === undefined ? entry : ([...entry, numberOf(version)] as const);
  });
  return { found, ...(count !== undefined && { count: numberOf(count) }) };
}

const HASHED_LENGTH = 20;

/**
 * etcd reports most long values by their hash. We hash the remaining long values too, so that they can be
 * compared.
 */
export function valueOf(value: Data | undefined): string {
  if (!isFields(value)) return textOf(value);
  if (numberOf(value["Hash"]) !== 0) return `#${textOf(value["Hash"])}`;
  const text = textOf(value["Value"]);
  const bytes = new TextEncoder().encode(text);
  return bytes.length < HASHED_LENGTH ? text : `#${fnv1a(bytes)}`;
}

function fnv1a(bytes: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0;
}

function isFields(value: Data | undefined): value is EtcdFields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function fieldsOf(value: Data | undefined): EtcdFields {
  return isFields(value) ? value : {};
}

export function listOf(value: Data | undefined): readonly Data[] {
  return Array.isArray(value) ? value : [];
}

export function numberOf(value: Data | undefined): number {
  if (typeof value === "string" && /^\d+$/.test(value)) return Number(value);
  return typeof value === "number" ? value : 0;
}

export function textOf(value: Data | undefined): string {
  return typeof value === "string"
    ? value
    : value === undefined || value === null
      ? ""
      : JSON.stringify(value);
}

export function isText(value: Data | undefined): boolean {
  return typeof value === "string" && value !== "";
}
