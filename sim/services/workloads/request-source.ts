/** Where the requests of trials come from. A source makes the same request in several ways, so that two of them collide. */
import type { Data } from "../../engine/contract/history.ts";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import type { Effect } from "../effects/effect.ts";

/** Its input may refer to the output of an earlier one: see `referenceTo`. */
export type TrialRequest = Pick<PlanOperation, "f" | "key" | "input" | "user">;

export interface RequestChoice {
  /** Who sends it, and whose resources it names. */
  readonly user: 1 | 2;
  readonly owner: 1 | 2;
  /** The resource that it names first. A second one of the same kind is the other. 2 is one that the service has created by itself. */
  readonly resource: 0 | 1 | 2;
  /** Equal numbers give equal texts. */
  readonly values: number;
  /** The value of all generated numbers. In a recorded request it replaces only `amountField`. */
  readonly amount: number;
  /** One of the fields that `numbersOf` lists. */
  readonly amountField?: string | undefined;
  /** Added to recorded numbers. Default: `values` if the request has no text to vary, otherwise 0. */
  readonly offset?: number;
  /** One of the fields that `numbersOf` lists. Only this number gets the offset, which is then `values` by default. */
  readonly offsetField?: string;
  /** An update sends only one half of its fields. Two halves of a POST share all but their names. */
  readonly half?: 0 | 1;
  /** Adds an `Idempotency-Key`, which is the same for equal values. */
  readonly hasKey?: boolean;
  /** One of the ways to fill a request, below `styleCount`. They are tried in turn until the service accepts one. */
  readonly style: number;
  /** The id of another request of its kind, which a test has sent. */
  readonly recorded?: string;
  /** The requests that have followed the setup. A recorded session takes its ids from their responses. */
  readonly before?: readonly PlanOperation[];
  /** The ids of the earlier requests whose resources it names, although `owner` and `resource` ask for others. */
  readonly shares?: readonly string[] | undefined;
  /** Whether the copies include recorded writes that no link leads to, such as an approval. Default: if a second user needs them. */
  readonly repeatsWrites?: boolean;
  /** Another account of a recording, which changes places with the recorded sender. */
  readonly sender?: string;
}

/** The operation that calls `login`. Its output has what the service answered meanwhile, for later requests to refer to. */
export const LOG_IN = "log-in-user";

/** The operation that loads the stored state and the time that a test had before a request. Its input is the id of that. */
export const LOAD_STATE = "load-test-state";

export const USUAL_CHOICE: RequestChoice = { user: 1, owner: 1, resource: 0, values: 0, amount: 1, style: 0 };

/** A request that the service has accepted. */
export interface Accepted {
  readonly id: string;
  readonly output: Data;
}

/** An accepted request of a recorded session. */
export interface ReplayedRequest {
  readonly request: PlanOperation;
  readonly output: Data;
  /** The rows that it has added, or removed if the count is negative. */
  readonly effects: readonly Effect[];
}

/** Sends a request in the state after `before`. @returns null if it is rejected */
export type Replay = (
  before: readonly PlanOperation[],
  request: TrialRequest,
  options?: { readonly waitsFirst: boolean },
) => Promise<ReplayedRequest | null>;

/** The result of replaying a whole session. */
export interface SessionReplay {
  readonly requests: readonly PlanOperation[];
  /** The number of requests that were rejected, plus the number of writes that stored nothing. */
  readonly missCount: number;
  /** Takes the checkpoints from this replay. */
  adopt(): void;
}

export interface RecordedSession {
  /** Sends the requests in their recorded order. Reads without an effect or a link to them stay only with `keepsReads`. */
  replay(send: Replay, options: { readonly keepsReads: boolean }): Promise<SessionReplay>;
  /**
   * Creates the resources that a choice needs and the recording lacks, such as those of the second user.
   *
   * @returns `choice.before`, followed by the requests that have created them
   */
  extend(send: Replay, f: string, choice: RequestChoice): Promise<readonly PlanOperation[]>;
  isWrite(f: string): boolean;
  /** The account that sends the operation, and then the others that it names. */
  accountsOf(f: string): string[];
  /** Whether the replay got the operation accepted. */
  hasWorked(f: string): boolean;
  /** The recorded requests that an operation stands for, including itself. None for the sign-in and the logout. */
  repeatsOf(f: string): string[];
}

/** Whether a request in `before` replays a recorded session. The state after each such request is a checkpoint. */
export const isReplayed = ({ client }: PlanOperation): boolean => client === "setup";

/** A recorded request with the same shape as an earlier one. */
export interface Repeat {
  /** The operation of the first request with this shape. */
  readonly first: string;
  readonly isRead: boolean;
  /** It changes the same row as a write of another shape, and no earlier request of its own shape does. */
  readonly hasNewConflict?: boolean;
}

export interface RequestSource {
  /** The names of its operations. Those that only read come first, if that is known. */
  readonly operations: readonly string[];
  /** Those of them that only the search for races sends, such as a login, each with the status that must refuse it, or null. */
  readonly onlyForRaces?: ReadonlyMap<string, number | null>;
  /** The recorded requests that `operations` omits, by name. The survey adds the reads, and the writes that behave differently. */
  readonly repeats?: ReadonlyMap<string, Repeat>;
  /** Further operations, which connect a client that stays. What it receives is an effect on the machine of the clients. */
  readonly listeners?: readonly string[];
  readonly styleCount: number;
  /** Only for recordings: the states in which an operation is searched, the best first. Each is given by the requests that lead to it. */
  readonly checkpointsOf?: (f: string) => (readonly (TrialRequest | PlanOperation)[])[];
  readonly session?: RecordedSession;
  /** Only for recorded tests. The input of a request is then its id, as is the name of an operation. */
  readonly ofTests?: {
    readsAfter(id: string): TrialRequest[];
    /** Two requests of one test, for the state before the first. Of each list, one pair is enough. */
    readonly pairs: readonly (readonly (readonly [TrialRequest, TrialRequest])[])[];
  };
  /** Whether `prepare` must not be refused. Otherwise it tries what works. */
  readonly needsSetup?: boolean;
  /**
   * Logs users in, and creates resources.
   *
   * @param keep sends a request, and makes it a part of the setup if it is accepted
   * @returns the number of users
   */
  prepare(keep: (request: TrialRequest) => Promise<Accepted | null>): Promise<number>;
  /** Null if the operation has no such form. */
  request(f: string, choice: RequestChoice): TrialRequest | null;
  /** Only for recordings: the fields of an operation that hold numbers, with their usual values. */
  readonly numbersOf?: (f: string) => (readonly [field: string, value: number])[];
  /** The input of a request with another value in one field of its body. */
  readonly withField?: (input: Data, field: BodyField) => Data;
}

export type BodyField = { readonly path: readonly string[]; readonly value: string | number };

/** A copy with the value of the field. Data that lacks the field stays as it is. */
export function withFieldSet(data: Data, { path: [name, ...path], value }: BodyField): Data {
  if (name === undefined) return value;
  if (typeof data !== "object" || data === null || !Object.hasOwn(data, name)) return data;
  const inner = withFieldSet(Reflect.get(data, name) as Data, { path, value });
  return Array.isArray(data)
    ? data.with(Number(name), inner)
    : { ...(data as Record<string, Data>), [name]: inner };
}

/** The values of the setup, which no trial uses. */
export const SETUP_VALUES = 1000;

/** @returns the login of each user. A login that knows no users has one */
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

/** Stands for a value in the output of an earlier request, such as `{{post-notes-1/body/id}}`. */
export function referenceTo(request: string, path: readonly string[]): string {
  return `{{${[request, ...path.map(encodeURIComponent)].join("/")}}}`;
}

/** The same reference, converted when it is resolved. */
export const convertedTo = (reference: string, type: "text" | "number"): string =>
  REFERENCE.test(reference) ? `${reference.slice(0, -2)}|${type}}}` : reference;

/** The ids of the requests that an input refers to. */
export function referencesIn(input: Data | undefined): string[] {
  if (typeof input === "string") return REFERENCE.exec(input)?.slice(1, 2) ?? [];
  return typeof input === "object" && input !== null ? Object.values(input).flatMap(referencesIn) : [];
}

/** @param outputs by the id of the request */
export function withReferencesResolved(input: Data, outputs: ReadonlyMap<string, Data>): Data {
  return JSON.parse(JSON.stringify(input), (_name, value: unknown): unknown => {
    const [, request = "", path = "", type] = (typeof value === "string" && REFERENCE.exec(value)) || [];
    if (!outputs.has(request)) return value;
    const names = path.split("/").slice(1).map(decodeURIComponent);
    const found = names.reduce<unknown>(
      (outer, name) => Reflect.get(Object(outer), name),
      outputs.get(request),
    );
    return type === undefined ? (found ?? null) : type === "text" ? String(found) : Number(found);
  }) as Data;
}
