/**
 * The stub for a third-party API: replies to each call with the best-matching recorded response, filled with
 * this run's values.
 */
import { groupBy } from "../../../../engine/kernel/collections.ts";
import {
  KEY_HEADER,
  type RecordedAnswer,
  type RecordedProvider,
} from "../../../backends/http/recorded-provider.ts";
import { type Id, isObject, mapFields, withLowerCaseNames } from "../../openapi/json.ts";
import { compareRanks } from "../../ranking.ts";
import { madeUp } from "../made-up.ts";
import { placeholderOf } from "../script/script.ts";
import { callsAbout, newestFirst, type Played, played, relate, type Relations, scopeOf } from "./history.ts";
import { ANY, type Entry, isMadeUp, LINK, NOW, PLACEHOLDER, REQUEST } from "./read-providers.ts";
import { pathOf, segmentsOf, type SentCall, sentCallOf, type Values } from "./sent-values.ts";
import { CONTENT_TYPES } from "../../encode-request.ts";

/** A group of recorded calls that differ only in their responses, which are returned in sequence. */
interface Kind {
  readonly name: string;
  readonly method: string;
  readonly segments: readonly string[];
  /** The positions of the variable path segments, such as `path.2`. */
  readonly open: readonly string[];
  readonly operation: string | undefined;
  readonly after: string | undefined;
  readonly fields: Values;
  readonly entries: [Entry, ...Entry[]];
}

const isOpen = (text: unknown): boolean => text === ANY || String(text).startsWith("{{");
const succeeds = ({ status = 200 }: Entry): boolean => status < 400;

function kindsOf(entries: readonly Entry[]): Kind[] {
  const kinds = groupBy(entries, ({ request, name = request, after, query, sent }) =>
    JSON.stringify([name, request, after, query, sent]),
  );
  return [...kinds.values()].map((same) => {
    const [{ request, name = request, after, query, sent }] = same;
    const [, method = "", path = "", operation] = REQUEST.exec(request) ?? [];
    const segments = segmentsOf(path);
    const fields = Object.entries({ query, sent }).flatMap(([part, values = {}]) =>
      Object.entries(values).map(([place, value]) => [`${part}.${place}`, value] as const),
    );
    const open = segments.flatMap((segment, at) => (isOpen(segment) ? `path.${at}` : []));
    return { name, method, segments, open, operation, after, fields: new Map(fields), entries: same };
  });
}

function hasRoute({ method, segments, operation }: Kind, call: SentCall): boolean {
  const isNamed = (): boolean =>
    [...call.values].some(([place, value]) => value === operation && /^(?:query|sent)\.[^.]+$/.test(place));
  return (
    method === call.method &&
    segments.length === call.segments.length &&
    segments.every((segment, at) =>
      isOpen(segment) ? call.segments[at] !== "" : segment === call.segments[at],
    ) &&
    (operation === call.operation || (call.operation === undefined && isNamed()))
  );
}

/**
 * Scores how well a recorded call matches, or returns undefined. `about` holds earlier calls on the object,
 * newest first.
 */
function rankOf(
  kind: Kind,
  { values }: SentCall,
  { origins }: Relations,
  about: readonly Played[],
): number[] | undefined {
  // If the path expects a provider-generated id, the call must use an id that this provider really generated.
  const isGenerated = (at: number) => origins.get(`path.${at}`)?.[1].startsWith("made.") === true;
  if (kind.segments.some((segment, at) => segment.includes(".made.") && !isGenerated(at))) return undefined;
  const fields = [...kind.fields];
  const present = fields.filter(([place]) => values.has(place));
  const differing = present.filter(
    ([place, value]) => !isOpen(value) && String(value) !== String(values.get(place)),
  );
  const isTopLevel = (place: string): boolean => place.split(".").length === 2;
  // Treat it as another operation if a top-level string differs and a top-level field is missing.
  const hasOtherWord = differing.some(([place, value]) => typeof value === "string" && isTopLevel(place));
  if (hasOtherWord && fields.some(([place]) => !values.has(place) && isTopLevel(place))) return undefined;
  const since = about.findIndex(({ name }) => name === kind.after);
  const isEarly = kind.after !== undefined && since < 0;
  const linked = present.filter(([place, value]) =>
    String(value).startsWith(`{{${origins.get(place)?.[0].name}.`),
  );
  const fit = 2 * present.length - fields.length + linked.length;
  return [
    -kind.open.length,
    -Number(isEarly),
    -differing.length,
    since < 0 ? -about.length : -since,
    fit,
    Number(succeeds(kind.entries[0])),
  ];
}

function entryOf({ name, after, entries }: Kind, call: SentCall, about: readonly Played[]): Entry {
  const since = about.findIndex((each) => each.name === after);
  const earlier = (since < 0 ? about : about.slice(0, since)).filter((each) => each.name === name);
  const reached = entries.slice(0, earlier.length + 1);
  // Replay a recorded rejection of a write only if this call repeats an earlier one, since it was probably a
  // duplicate.
  const isRepeat = call.isRead || earlier.some((each) => each.call.identity === call.identity);
  return reached.findLast((entry) => isRepeat || succeeds(entry)) ?? entries[0];
}

/** Resolves a placeholder. `where` identifies the field and the placeholder's position in it. */
type Lookup = (inner: string, where: string) => Id | boolean | undefined;

/**
 * Fills in placeholders. A string that is exactly one placeholder takes its value's type, or becomes null if
 * there is no value.
 */
function filled(data: unknown, lookup: Lookup, name = ""): unknown {
  if (Array.isArray(data)) return data.map((item, at) => filled(item, lookup, `${name}.${at}`));
  if (isObject(data)) return mapFields(data, (field, key) => filled(field, lookup, key));
  if (typeof data !== "string") return data;
  let count = 0;
  function valueOf(whole: string, inner: string, as: string | undefined): unknown {
    // Recorded text may contain literal braces, which are left as they are.
    if (!LINK.test(inner) && !NOW.test(inner) && !isMadeUp(inner)) return whole;
    const value = lookup(inner, `${name} ${count++}`);
    if (value === undefined || as === undefined) return value;
    if (as === "number") return Number(value);
    return as === "encoded" ? encodeURIComponent(value) : String(value);
  }
  const [whole, inner = "", as] = data.matchAll(PLACEHOLDER).next().value ?? [];
  if (whole === data) return valueOf(whole, inner, as) ?? null;
  return data.replaceAll(PLACEHOLDER, (...[each, text, type]: string[]) =>
    String((valueOf(each as string, text as string, type) as Id | undefined) ?? ""),
  );
}

function constantOf(inner: string, seed: string, nowMs: number): Id | undefined {
  const [isNow, ahead = 0, unit] = NOW.exec(inner) ?? [];
  const ms = Math.floor(nowMs) + Number(ahead) * 1000;
  if (unit === "ms" || unit === "seconds") return unit === "ms" ? ms : Math.floor(ms / 1000);
  if (isNow !== undefined) return new Date(ms).toISOString().replace(unit === "whole" ? /\.\d+/ : /^$/, "");
  const found = placeholderOf(inner);
  if (found?.kind === "sample") return found.value;
  return found?.kind === "made-up" ? madeUp(found.form, seed) : undefined;
}

function responseOf({ status = 200, headers = {}, json, form, text }: Entry, lookup: Lookup): RecordedAnswer {
  const textsOf = (fields: object) =>
    mapFields(filled(fields, lookup), (value) => String((value as Id | null) ?? ""));
  function contentOf(): [type: string | undefined, body: string] {
    if (json !== undefined) return [CONTENT_TYPES.json, JSON.stringify(filled(json, lookup))];
    if (form !== undefined) return [CONTENT_TYPES.form, new URLSearchParams(textsOf(form)).toString()];
    return [undefined, textsOf({ text })["text"] as string];
  }
  const [type, body] = contentOf();
  const own = withLowerCaseNames(textsOf(headers));
  return { status, headers: { ...(type && { "content-type": type }), ...own }, body };
}

/** Returns a factory that creates a fresh provider stub for each run. */
export function providerOf(entries: readonly Entry[]): () => RecordedProvider {
  const kinds = kindsOf(entries);
  return () => {
    let last: Played | undefined;
    let count = 0;
    const answers = new WeakMap<Played, RecordedAnswer>();

    function play(
      kind: Kind,
      call: SentCall,
      relations: Relations,
      nowMs: number,
      random: number,
    ): RecordedAnswer {
      const keyOf = ({ values }: SentCall) =>
        [...values].find(([place]) => place.startsWith("header.") && KEY_HEADER.test(place.slice(7)))?.[1];
      const key = call.isRead ? undefined : keyOf(call);
      for (const each of key === undefined ? [] : newestFirst(last))
        if (each.name === kind.name && keyOf(each.call) === key) return answers.get(each) as RecordedAnswer;
      const entry = entryOf(kind, call, callsAbout(relations, last));
      // Derive a read's random seed from the object's ids, so that reading the same object always returns the
      // same values.
      const ids = [...relations.origins].flatMap(([place, [, first]]) =>
        first.startsWith("made.") ? String(call.values.get(place)) : [],
      );
      const seed = call.isRead ? [...call.segments, ...ids].join("/") : `${count++} ${random}`;
      const made = new Map(
        Object.entries(entry.makes ?? {}).map(([label, text]) => [
          `made.${label}`,
          filled(text, (inner) => constantOf(inner, `${seed} ${label}`, nowMs)) as Id,
        ]),
      );
      const [scope, previous] = [scopeOf(relations, last), last];
      const own = (last = played(kind.name, call, relations, made, previous));
      // Finds the earlier call that a placeholder names. A list or search call without a known id uses the
      // newest one.
      const named = (name: string) =>
        scope.get(name) ??
        (relations.subject ? undefined : [...newestFirst(previous)].find((each) => each.name === name));
      const answer = responseOf(entry, (inner, where) => {
        const [, name, place] = isMadeUp(inner) ? [] : (LINK.exec(inner) ?? []);
        if (place === undefined) return constantOf(inner, where, nowMs);
        return (name === undefined ? own : named(name))?.values.get(place);
      });
      answers.set(own, answer);
      return answer;
    }

    return {
      requests: [...new Set(kinds.map(routeOf))],
      save() {
        const saved = last;
        return () => void (last = saved);
      },
      find(raw) {
        const call = sentCallOf(raw);
        let best: { kind: Kind; rank: number[] } | undefined;
        for (const kind of kinds.filter((each) => hasRoute(each, call))) {
          const relations = relate(call, kind.open, last);
          const rank = rankOf(kind, call, relations, callsAbout(relations, last));
          if (rank !== undefined && (best === undefined || compareRanks(rank, best.rank) > 0))
            best = { kind, rank };
        }
        const { kind } = best ?? {};
        return (
          kind && {
            route: routeOf(kind),
            isRead: call.isRead,
            answer: (nowMs, random) => play(kind, call, relate(call, kind.open, last), nowMs, random),
          }
        );
      },
    };
  };
}

function routeOf({ method, segments, operation }: Kind): string {
  const path = pathOf(segments.map((segment) => (isOpen(segment) ? ANY : segment))).replaceAll(ANY, ":id");
  return operation === undefined ? `${method} ${path}` : `${method} ${path} ${operation}`;
}
