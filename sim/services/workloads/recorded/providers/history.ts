/**
 * Finds the calls to a third-party API that concern the same object, by the ids they share. Used by the
 * recorder and the stub.
 */
import type { Id } from "../../openapi/json.ts";
import { isGenerated } from "../http-request.ts";
import { nameAt, type SentCall, type Values } from "./sent-values.ts";

/**
 * A completed call. Calls form an immutable linked list, so the newest one is a snapshot that can be
 * restored.
 */
export interface Played extends Relations {
  /** The name of the call's kind, which is its route and operation. */
  readonly name: string;
  readonly call: SentCall;
  /** The values that the call sent, and the values that the provider generated for it. */
  readonly values: Values;
  readonly previous: Played | undefined;
}

export interface Relations {
  /** Maps the field path of each id to the call and field where that id first appeared. */
  readonly origins: ReadonlyMap<string, readonly [Played, place: string]>;
  /** The first call that concerned the same object, or undefined if the object is new. */
  readonly subject: Played | undefined;
  /**
   * Whether the URL path contains the id of the object that this call shares with the earlier call `subject`.
   */
  readonly isSubjectInPath: boolean;
  /**
   * The earlier calls whose responses generated the ids in this call, and recursively the calls that
   * generated theirs.
   */
  readonly makers: ReadonlySet<Played>;
  /** The ids chosen by the service (not by the provider) that this call shares with `subject`. */
  readonly shared: readonly string[];
  /** Maps each id that first appeared in this call to its field path. */
  readonly ids: ReadonlyMap<string, string>;
}

/**
 * A shorter string counts as the same id only if it appears in the same field, since it may be equal by
 * coincidence.
 */
const DISTINCT_LENGTH_MIN = 4;

export const isIdName = (name: string): boolean => /(?:^|[_-])ids?$|^ID$|[a-z]I[Dd]s?$/.test(name);

/** Amounts, timestamps and sentences do not count as ids. */
export const looksLikeId = (value: Id | boolean): boolean =>
  typeof value === "string" &&
  !/^[-+]?[\d.]{0,9}$|^\d{4}-\d\d-\d\d(?:$|[T ])|\s|\//.test(value) &&
  (isGenerated(value) || value.includes("@"));

export function* newestFirst(last: Played | undefined): Iterable<Played> {
  for (let each = last; each !== undefined; each = each.previous) yield each;
}

/** Relates a call to earlier calls by shared ids. `open` lists its variable path segments. */
export function relate({ values }: SentCall, open: readonly string[], last: Played | undefined): Relations {
  const mayHoldId = (place: string): boolean => open.includes(place) || /^(?:query|sent)\./.test(place);
  const candidates = [...values].filter(([place, value]) => mayHoldId(place) && typeof value !== "boolean");
  const unknown = new Map(candidates.map(([place, value]) => [place, String(value)]));
  const isId = (place: string): boolean => open.includes(place) || isIdName(nameAt(place));
  const origins = new Map<string, readonly [Played, string]>();
  // Different object types can have the same numeric ids, so prefer an earlier call whose path has the same
  // collection name.
  const kindAt = (place: string) =>
    open.includes(place) ? values.get(`path.${Number(place.slice(5)) - 1}`) : undefined;
  const order = new Map<Played, number>();
  for (const played of newestFirst(last)) {
    for (const [place, text] of unknown) {
      const first = played.ids.get(text);
      if (first === undefined) continue;
      const isMade = first.startsWith("made.");
      if (/^\d+$/.test(text) && text.length < 10 && !isId(place)) continue;
      if (!isMade && text.length < DISTINCT_LENGTH_MIN && first !== place) continue;
      const isOfKind = played.call.segments.includes(String(kindAt(place) ?? "/"));
      if (!origins.has(place) || isOfKind) origins.set(place, [played, first]);
      if (isOfKind || text.length >= DISTINCT_LENGTH_MIN) unknown.delete(place);
      order.set(played, order.get(played) ?? order.size);
    }
    if (unknown.size === 0) break;
  }
  // The most recently introduced id identifies the object. Older ids usually belong to an account or an API
  // key.
  const found = [...origins].sort(([, [a]], [, [b]]) => (order.get(a) as number) - (order.get(b) as number));
  const isBrought = open.length > 0 && !origins.has(open.at(-1) as string);
  const subject = isBrought ? undefined : found[0]?.[1][0];
  const makers = found.flatMap(([, [played, first]]) => (first.startsWith("made.") ? played : []));
  const fresh = [...unknown].filter(
    ([place, text]) => !origins.has(place) && (isId(place) || looksLikeId(text)),
  );
  return {
    origins,
    subject,
    isSubjectInPath: subject !== undefined && open.some((place) => origins.get(place)?.[0] === subject),
    makers: new Set(makers.flatMap((each) => [each, ...each.makers])),
    shared: found.flatMap(([place, [played, first]]) =>
      played === subject && !first.startsWith("made.") ? String(values.get(place)) : [],
    ),
    ids: new Map(fresh.reverse().map(([place, text]) => [text, place])),
  };
}

/**
 * Builds the history entry for a completed call. @param made the provider-generated values, whose keys start
 * with `made.`
 */
export function played(
  name: string,
  call: SentCall,
  relations: Relations,
  made: Values,
  previous: Played | undefined,
): Played {
  const ids = [...made].map(([place, value]) => [String(value), place] as const);
  return {
    ...relations,
    name,
    call,
    previous,
    values: new Map([...call.values, ...made]),
    ids: new Map([...relations.ids, ...ids]),
  };
}

/** Returns the earlier calls that concern the same object, newest first. */
export function callsAbout({ subject, makers, shared }: Relations, last: Played | undefined): Played[] {
  const found: Played[] = [];
  if (subject === undefined) return found;
  // Whether a call concerns the same object. Later calls that create another object but share an account or
  // API key do not.
  const isSame = (each: Played): boolean =>
    makers.has(subject) ? each.name !== subject.name : shared.every((id) => each.shared.includes(id));
  for (const each of newestFirst(last)) {
    if (each === subject) break;
    if (each.makers.has(subject) || (each.subject === subject && isSame(each))) found.push(each);
  }
  return [...found, subject];
}

/**
 * Returns the earlier calls whose values a response may reuse: the newest per route on the same object or its
 * parents.
 */
export function scopeOf(relations: Relations, last: Played | undefined): Map<string, Played> {
  const scope = new Map<string, Played>();
  for (const each of [...callsAbout(relations, last), ...relations.makers])
    if (!scope.has(each.name)) scope.set(each.name, each);
  return scope;
}
