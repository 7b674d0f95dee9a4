import type { Data, RecordedOperation } from "./recorded-history.ts";

export interface EtcdPart {
  readonly f: "get" | "put" | "delete" | "grant" | "revoke";
  /** A key, or the name of a lease. */
  readonly key: string;
  readonly value?: string;
  readonly lease?: string;
  /** For a range read: the exclusive end of the range, and the maximum number of keys to return. */
  readonly end?: string;
  readonly limit?: number;
  /** True for a read that returns empty values. */
  readonly isKeysOnly?: true;
}

/**
 * A transaction's condition on the revision or version of a key. A value of 0 means that the key is absent.
 */
export interface EtcdCondition {
  readonly key: string;
  readonly revision?: number;
  readonly version?: number;
}

export interface EtcdRequest {
  readonly if?: readonly EtcdCondition[];
  readonly then: readonly EtcdPart[];
  readonly else?: readonly EtcdPart[];
  /** The revision at which a historical read is made. */
  readonly at?: number;
  /**
   * For a request without a response: the revisions that it may have created, inferred from other operations.
   */
  readonly within?: readonly number[] | undefined;
}

/** What a read returned. Older reports have no versions. */
export interface EtcdRead {
  readonly found: readonly (readonly [key: string, value: string, revision: number, version?: number])[];
  /** The number of keys in the range, including those beyond the limit. */
  readonly count?: number;
}

/** The result of a part: what it read, or the number of keys that it deleted. */
export type EtcdResult = EtcdRead | number;

export interface EtcdResponse {
  readonly results?: readonly EtcdResult[];
  /** True if a condition of the transaction failed, so that its `else` branch ran. */
  readonly isElse?: true;
  /** The revision of the whole store. */
  readonly revision?: number;
}

export interface EtcdOperation extends Omit<RecordedOperation, "f" | "input" | "output"> {
  readonly request: EtcdRequest;
  /** The response, or null if the outcome of the request is unknown. */
  readonly response: EtcdResponse | null;
  readonly callUs: number;
  readonly returnUs: number;
}

export interface EtcdChange extends Pick<EtcdPart, "key" | "value"> {
  readonly f: "put" | "delete";
  readonly revision: number;
}

/** Returns the entries that the reads of a response have found. */
export function foundIn(response: EtcdResponse | null): EtcdRead["found"] {
  return (response?.results ?? []).flatMap((result) => (typeof result === "number" ? [] : result.found));
}

export function isEtcdRead({ then, else: otherwise = [] }: EtcdRequest): boolean {
  return [...then, ...otherwise].every(({ f }) => f === "get");
}

/**
 * Converts a request to the `f` and `input` of a history. A single unconditional part is shown as itself, not
 * as a `txn`.
 */
export function shownRequest(request: EtcdRequest): Pick<RecordedOperation, "f" | "input"> {
  const [only, ...others] = request.then;
  const isSingle = only !== undefined && others.length === 0 && request.if === undefined;
  if (!isSingle) return { f: "txn", input: request as unknown as Data };
  const { then: _, else: __, ...more } = request;
  const { f, ...part } = only;
  return { f, input: { ...part, ...more } as unknown as Data };
}

export function requestOf({ f, input }: Pick<RecordedOperation, "f" | "input">): EtcdRequest {
  if (f === "txn") return input as unknown as EtcdRequest;
  const { at, within, ...part } = input as unknown as EtcdPart & Pick<EtcdRequest, "at" | "within">;
  return { then: [{ ...part, f: f as EtcdPart["f"] }], ...(at && { at }), ...(within && { within }) };
}
