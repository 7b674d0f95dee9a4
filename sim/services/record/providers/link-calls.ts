/**
 * Walks through the recorded calls to one provider in the order that its stub will see them, and builds a
 * file entry for each.
 */
import { groupBy, memoized } from "../../../engine/kernel/collections.ts";
import { leavesOf, textsIn } from "../../workloads/openapi/json.ts";
import {
  callsAbout,
  isIdName,
  type Played,
  played,
  relate,
  scopeOf,
} from "../../workloads/recorded/providers/history.ts";
import { ANY, type Entry } from "../../workloads/recorded/providers/read-providers.ts";
import { nameAt, pathOf, type SentCall } from "../../workloads/recorded/providers/sent-values.ts";
import { uniqueName } from "../../workloads/recorded/script/script.ts";
import { type ProviderResponse, type Template, templateOf } from "./answer-template.ts";
import type { Privacy } from "./privacy.ts";

export interface DecodedCall {
  readonly origin: string;
  readonly atMs: number;
  readonly call: SentCall;
  readonly status: number;
  readonly answer: ProviderResponse;
  readonly isBinary: boolean;
}

export interface LinkedCall extends DecodedCall {
  readonly entry: Entry;
  readonly template: Template;
  readonly played: Played;
}

type Relations = ReturnType<typeof relate>;

/** At most this many request fields are kept for matching. More would not distinguish requests any better. */
const FIELDS_MAX = 12;
const SIBLINGS_MAX = 4;

/**
 * Finds the request field that names the operation when several share a route. Its values must be words from
 * the program's source that the provider does not echo, and the calls must differ in their fields or
 * responses.
 */
function operationPlace(same: readonly DecodedCall[], privacy: Privacy): string | undefined {
  const worked = same.filter(({ status }) => status < 400);
  const shapeOf = ({ call, answer }: DecodedCall): string =>
    [
      ...new Set([
        ...[...call.values.keys()].filter((place) => !place.startsWith("header.")).map(nameAt),
        ...leavesOf(answer).map(([name]) => name),
      ]),
    ]
      .sort()
      .join();
  return [...(worked[0]?.call.values.keys() ?? [])].find((place) => {
    if (
      !/^(?:query|sent)\.[^.]+$/.test(place) ||
      new Set(worked.map(({ call }) => call.values.get(place))).size < 2
    )
      return false;
    const isWord = (each: DecodedCall, word = each.call.values.get(place)): boolean =>
      typeof word === "string" &&
      /^[A-Za-z][\w.:-]*$/.test(word) &&
      privacy.stays(word) &&
      !textsIn(each.answer).includes(word);
    return same.every((each) => isWord(each)) && new Set(worked.map(shapeOf)).size > 1;
  });
}

/**
 * Returns what the provider file shows for one request value: a reference to a generated id, the value
 * itself, or `*`.
 */
function shownValue(
  place: string,
  call: SentCall,
  { origins }: Relations,
  privacy: Privacy,
): string | boolean {
  const [value = "", [origin, first = ""] = []] = [call.values.get(place), origins.get(place)];
  if (first.startsWith("made.")) return `{{${origin?.name}.${first}}}`;
  if (typeof value === "boolean") return value;
  const isWord = typeof value === "string" && !place.startsWith("path.") && !/^[\d.]+$/.test(value);
  return isWord && privacy.shown(value, nameAt(place)) === value ? value : ANY;
}

/** Returns the query or body fields by which the stub recognizes the call. */
function matchedFields(
  part: "query" | "sent",
  call: SentCall,
  relations: Relations,
  privacy: Privacy,
): object {
  const places = [...call.values.keys()].filter(
    (place) => place.startsWith(`${part}.`) && privacy.isPlace(place) && !/\.[1-9]\d*(?:\.|$)/.test(place),
  );
  const kept = places.toSorted((a, b) => a.split(".").length - b.split(".").length).slice(0, FIELDS_MAX);
  return kept.length === 0
    ? {}
    : {
        [part]: Object.fromEntries(
          kept.map((place) => [place.slice(part.length + 1), shownValue(place, call, relations, privacy)]),
        ),
      };
}

/**
 * Builds an entry for each call. `constants` are values that are not specific to one object, such as an
 * account id.
 */
export function linkCalls(
  calls: readonly DecodedCall[],
  privacy: Privacy,
  constants: ReadonlySet<string>,
): LinkedCall[] {
  const isOpen = (segment: string): boolean =>
    segment !== "" && !privacy.isRouteWord(segment.replace(/^[.:]/, ""));
  const routeOf = ({ call: { method, segments, operation } }: DecodedCall): string =>
    `${method} ${pathOf(segments.map((segment) => (isOpen(segment) ? "{id}" : segment)))} ${operation ?? ""}`.trim();
  const byRoute = groupBy(calls, routeOf);
  const operationPlaces = new Map(
    [...byRoute].map(([route, same]) => [
      route,
      same[0].call.operation === undefined ? operationPlace(same, privacy) : undefined,
    ]),
  );
  const texts = new Map(calls.map((each) => [each, new Set(textsIn(each.answer))]));
  /** For each value, the index of the last call that sends it, and whether it is sent as an id. */
  const sentLast = new Map<string, { at: number; isId: boolean }>();
  for (const [at, { call }] of calls.entries())
    for (const [place, value] of call.values) {
      const isId = place.startsWith("path.") || isIdName(nameAt(place));
      for (const text of place.startsWith("header.") ? String(value).split(" ") : [String(value)])
        sentLast.set(text, { at, isId });
    }
  const [names, taken] = [new Map<string, string>(), new Set<string>()];
  const linksToMade = new Map<string, string>();
  let last: Played | undefined;

  return calls.map((decoded, at) => {
    const { call, status, atMs } = decoded;
    const route = routeOf(decoded);
    const operation = call.operation ?? call.values.get(operationPlaces.get(route) ?? "");
    const kind = call.operation === undefined && operation !== undefined ? `${route} ${operation}` : route;
    const name = memoized(names, kind, () =>
      uniqueName(kind.replace(/^(\w+) \S+ (.*)/, "$1 /$2").replaceAll("/{id}", ""), taken),
    );
    const open = call.segments.flatMap((segment, index) => (isOpen(segment) ? `path.${index}` : []));
    const relations = relate(call, open, last);
    const isAboutObject =
      open.length > 0 || [...relations.origins.values()].some(([, first]) => first.startsWith("made."));
    // Compare with other create calls: values that all their responses share belong to the account, not to
    // the new object.
    const isCreation = !call.isRead && !relations.isSubjectInPath && operationPlaces.get(route) === undefined;
    const siblings = (isCreation ? (byRoute.get(route) ?? []).slice(0, SIBLINGS_MAX) : []).filter(
      (other) =>
        other.status < 400 &&
        other.call.identity !== call.identity &&
        other.call.segments.join() === call.segments.join(),
    );
    const template = templateOf(decoded.answer, {
      privacy,
      atMs,
      isCreation,
      sources: [
        { name: "", values: call.values },
        ...[...scopeOf(relations, last).values()].filter((each) => each.name !== name),
      ],
      linkToMade: (text) =>
        linksToMade.get(text)?.startsWith(`${name}.`) === true ? undefined : linksToMade.get(text),
      isOwn: (text) =>
        (!call.isRead || isAboutObject) &&
        !constants.has(text) &&
        !(siblings.length > 0 && siblings.every((other) => texts.get(other)?.has(text))),
      isSentBack(text, field) {
        const later = sentLast.get(text);
        if (later === undefined || later.at <= at) return false;
        return /^[\d.]+$/.test(text)
          ? later.isId && (text.length > 3 || field === "")
          : later.isId || /\d|[a-z][A-Z_-]/.test(text);
      },
    });
    for (const [place, value] of template.made)
      if (!template.answer.makes?.[place.slice(5)]?.startsWith("{{now") && !linksToMade.has(String(value)))
        linksToMade.set(String(value), `${name}.${place}`);

    const path = pathOf(
      call.segments.map((segment, index) =>
        isOpen(segment) ? String(shownValue(`path.${index}`, call, relations, privacy)) : segment,
      ),
    );
    const after = callsAbout(relations, last).find((each) => !each.call.isRead && each.name !== name)?.name;
    last = played(name, call, relations, template.made, last);
    const entry = {
      name,
      request: [call.method, path, operation ?? []].flat().join(" "),
      after,
      ...matchedFields("query", call, relations, privacy),
      ...matchedFields("sent", call, relations, privacy),
      ...(status !== 200 && { status }),
      ...template.answer,
    };
    return { ...decoded, entry, template, played: last };
  });
}
