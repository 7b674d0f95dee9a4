/**
 * The interface that supplies requests for race and fault experiments. A source can vary a request so that
 * two conflict.
 */
import type { Data } from "../../engine/contract/history.ts";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import type { Effect } from "../stores/effect.ts";
import { valueAt } from "./openapi/json.ts";

/** A request whose input may refer to the output of an earlier request. See `referenceTo`. */
export type TrialRequest = Pick<PlanOperation, "f" | "key" | "input" | "user">;

export interface RequestChoice {
  /** `user` sends the request, and `owner` owns the resources that it refers to. */
  readonly user: 1 | 2;
  readonly owner: 1 | 2;
  /**
   * Selects the main resource: 0 or 1 for the two created during setup, or 2 for one that the service created
   * by itself.
   */
  readonly resource: 0 | 1 | 2;
  /** The seed for generated strings: equal seeds give equal strings. */
  readonly values: number;
  /** The value of all generated numbers. In a recorded request it replaces only `amountField`. */
  readonly amount: number;
  /** The field that `amount` replaces in a recorded request. It must be listed by `numbersOf`. */
  readonly amountField?: string | undefined;
  /**
   * An offset that is added to recorded numbers. Default: `values` if the request has no string to vary,
   * otherwise 0.
   */
  readonly offset?: number;
  /** Applies `offset` only to this field from `numbersOf`. The offset then defaults to `values`. */
  readonly offsetField?: string;
  /**
   * Selects which half of its fields an update sends. For a POST, the halves differ only in fields such as
   * the name.
   */
  readonly half?: 0 | 1;
  /** Adds an `Idempotency-Key` header. Requests with the same `values` seed get the same key. */
  readonly hasKey?: boolean;
  /**
   * Selects one of `styleCount` strategies for filling in the request. They are tried in turn until the
   * service accepts one.
   */
  readonly style: number;
  /** The id of another recorded request of the same kind, to use in place of the default one. */
  readonly recorded?: string;
  /** The requests that were sent after the setup. A recorded session takes its ids from their responses. */
  readonly before?: readonly PlanOperation[];
  /** The ids of earlier requests whose resources this request must use, overriding `owner` and `resource`. */
  readonly shares?: readonly string[] | undefined;
  /**
   * Whether recreating a resource also repeats writes that yield no id, such as an approval. Default: if a
   * second user needs them.
   */
  readonly repeatsWrites?: boolean;
  /** Another account from the recording, which swaps roles with the recorded sender. */
  readonly sender?: string;
}

/**
 * The operation that calls `login`. Its output contains the service's responses, so that later requests can
 * refer to them.
 */
export const LOG_IN = "log-in-user";

/**
 * The operation that restores the stored state and the clock from before a recorded test request. Its input
 * is that request's id.
 */
export const LOAD_STATE = "load-test-state";

export const USUAL_CHOICE: RequestChoice = { user: 1, owner: 1, resource: 0, values: 0, amount: 1, style: 0 };

export interface Accepted {
  readonly id: string;
  readonly output: Data;
}

/** An accepted request of a recorded session. */
export interface ReplayedRequest {
  readonly request: PlanOperation;
  readonly output: Data;
  /** The rows that the request added, or removed if the count is negative. */
  readonly effects: readonly Effect[];
}

/** Sends a request in the state after `before`. @returns null if it is rejected */
export type Replay = (
  before: readonly PlanOperation[],
  request: TrialRequest,
  options?: { readonly waitsFirst: boolean },
) => Promise<ReplayedRequest | null>;

export interface SessionReplay {
  readonly requests: readonly PlanOperation[];
  /** The number of requests that were rejected, plus the number of writes that stored nothing. */
  readonly missCount: number;
  /**
   * Makes later tests use this replay: each request is then tested in the state that preceded it in this
   * replay.
   */
  adopt(): void;
}

export interface RecordedSession {
  /**
   * Sends the requests in recorded order. Reads with no effect and no dependents are dropped, unless
   * `keepsReads` is set.
   */
  replay(send: Replay, options: { readonly keepsReads: boolean }): Promise<SessionReplay>;
  /**
   * Creates the resources that `choice` needs and the recording lacks, such as the second user's.
   *
   * @returns `choice.before`, followed by the requests that created those resources
   */
  extend(send: Replay, f: string, choice: RequestChoice): Promise<readonly PlanOperation[]>;
  isWrite(f: string): boolean;
  /** The account that sends the operation, followed by the other accounts that the request mentions. */
  accountsOf(f: string): string[];
  /** Whether the operation's sender has set its password with a value from another account, as if invited. */
  isOfMember(f: string): boolean;
  /** Whether the service accepted the operation during the replay. */
  hasWorked(f: string): boolean;
  /**
   * All recorded requests that this operation represents, including itself. Empty for the sign-in and the
   * logout.
   */
  repeatsOf(f: string): string[];
}

/**
 * Whether a planned request belongs to the replay of a recording. The state after each such request can be
 * restored.
 */
export const isReplayed = ({ client }: PlanOperation): boolean => client === "setup";

/** A recorded request that has the same route and fields as an earlier one, and changes the same tables. */
export interface Repeat {
  /** The operation name of the earliest request that this one repeats. */
  readonly first: string;
  readonly isRead: boolean;
  /**
   * True if the request changes the same row as a different kind of write, and no earlier request like it
   * did.
   */
  readonly hasNewConflict?: boolean;
}

export interface RequestSource {
  /** The names of the source's operations. Operations known to be read-only come first. */
  readonly operations: readonly string[];
  /**
   * Operations that only the race search sends, such as a login. Each maps to the status with which it must
   * be rejected, or null.
   */
  readonly onlyForRaces?: ReadonlyMap<string, number | null>;
  /**
   * Repeated recorded requests that `operations` omits, by name. Reads, and writes that behave differently,
   * are added later.
   */
  readonly repeats?: ReadonlyMap<string, Repeat>;
  /**
   * Operations that keep a connection open, such as a WebSocket. Received messages count as effects on the
   * client machine.
   */
  readonly listeners?: readonly string[];
  /** The operations that use POST, but were seen only to read. The survey checks that again. */
  readonly postedReads?: ReadonlySet<string>;
  /** False if `LOG_IN` signs nobody in, and only prepares the client. */
  readonly hasSignIn?: boolean;
  readonly styleCount: number;
  /**
   * For recordings: the states from which to search an operation, best first. Each state is given as the
   * requests that lead to it.
   */
  readonly checkpointsOf?: (f: string) => (readonly (TrialRequest | PlanOperation)[])[];
  readonly session?: RecordedSession;
  /**
   * Set only if the requests come from recorded tests. A request's id then serves as both its input and its
   * operation name.
   */
  readonly ofTests?: {
    readsAfter(id: string): TrialRequest[];
    /**
     * Lists of request pairs from one test, each sent in the state before its first request. One pair per
     * list is enough.
     */
    readonly pairs: readonly (readonly (readonly [TrialRequest, TrialRequest])[])[];
  };
  /**
   * True if the service must accept the requests of `prepare`. Otherwise `prepare` keeps whichever requests
   * work.
   */
  readonly needsSetup?: boolean;
  /**
   * Logs users in, and creates resources.
   *
   * @param keep sends a request, and adds it to the setup if the service accepts it
   * @returns the number of users
   */
  prepare(keep: (request: TrialRequest) => Promise<Accepted | null>): Promise<number>;
  /** Builds a request for the operation `f`. Returns null if `choice` does not apply to that operation. */
  request(f: string, choice: RequestChoice): TrialRequest | null;
  /** Only for recordings: the fields of an operation that hold numbers, with their usual values. */
  readonly numbersOf?: (f: string) => (readonly [field: string, value: number])[];
  /** Returns a copy of a request's input with one body field changed. */
  readonly withField?: (input: Data, field: BodyField) => Data;
}

export type BodyField = { readonly path: readonly string[]; readonly value: string | number };

/** Returns a copy of `data` with the field set to `value`. Data that lacks the field is unchanged. */
export function withFieldSet(data: Data, { path: [name, ...path], value }: BodyField): Data {
  if (name === undefined) return value;
  if (typeof data !== "object" || data === null || !Object.hasOwn(data, name)) return data;
  const inner = withFieldSet(Reflect.get(data, name) as Data, { path, value });
  return Array.isArray(data)
    ? data.with(Number(name), inner)
    : { ...(data as Record<string, Data>), [name]: inner };
}

/**
 * Requests that create resources during setup use seeds from this number up, so that their strings differ
 * from later ones.
 */
export const SETUP_VALUES = 1000;

/** Logs in both users and returns the results. There is only one if the `login` function ignores `user`. */
export async function logInUsers(
  keep: Parameters<RequestSource["prepare"]>[0],
  rest: Pick<TrialRequest, "input"> = {},
): Promise<Accepted[]> {
  const first = await keep({ f: LOG_IN, key: "k1", user: 1, ...rest });
  const knowsUsers = Reflect.get(Object(first?.output), "knowsUsers") === true;
  const second = knowsUsers ? await keep({ f: LOG_IN, key: "k1", user: 2, ...rest }) : null;
  return [first, second].filter((each) => each !== null);
}

const REFERENCE = /^\{\{([\w-]+)(\/.*?)(?:\|(text|number))?\}\}$/;

/** Builds a placeholder for a value in an earlier request's output, such as `{{post-notes-1/body/id}}`. */
export function referenceTo(request: string, path: readonly string[]): string {
  return `{{${[request, ...path.map(encodeURIComponent)].join("/")}}}`;
}

/** Marks a reference so that its value is converted to `type` when it is resolved. */
export const convertedTo = (reference: string, type: "text" | "number"): string =>
  REFERENCE.test(reference) ? `${reference.slice(0, -2)}|${type}}}` : reference;

export function referencesIn(input: Data | undefined): string[] {
  if (typeof input === "string") return REFERENCE.exec(input)?.slice(1, 2) ?? [];
  return typeof input === "object" && input !== null ? Object.values(input).flatMap(referencesIn) : [];
}

/** Makes an input's references to the request `from` refer to the request `to`. */
export const withReferencesMoved = (input: Data, from: string, to: string): Data =>
  JSON.parse(JSON.stringify(input).replaceAll(`"{{${from}/`, `"{{${to}/`)) as Data;

export function withReferencesResolved(input: Data, outputs: ReadonlyMap<string, Data>): Data {
  return JSON.parse(JSON.stringify(input), (_name, value: unknown): unknown => {
    const [, request = "", path = "", type] = (typeof value === "string" && REFERENCE.exec(value)) || [];
    if (!outputs.has(request)) return value;
    const found = valueAt(outputs.get(request), path.split("/").slice(1).map(decodeURIComponent));
    if (type === undefined) return found ?? null;
    return type === "text" ? String(found) : Number(found);
  }) as Data;
}
