/** Collects the ids in responses, and puts them into later requests. */
import { pushTo } from "../../../engine/kernel/collections.ts";
import { createDraw } from "../../../engine/kernel/draw.ts";
import { pathOf } from "./encode-request.ts";
import { type Exchange, isChange, isNotFound, isSuccess } from "./exchange.ts";
import { findId, idAs, itemsIn, lastSegment, REFERENCE } from "./ids.ts";
import {
  fieldsOf,
  type Id,
  isId,
  isObject,
  leavesOf,
  listOf,
  mapFields,
  objectsIn,
  plainName,
  stemOf,
  textOf,
  unescapePointer,
  valueAt,
  wordsOf,
} from "./json.ts";
import { type Input, nameInSource, type Route } from "./routes.ts";
import { partsOf } from "./schema-keywords.ts";
import { isOnSocket } from "../sockets/methods.ts";

interface Resource {
  readonly kind: string;
  /** The operation that created the resource. Undefined if the resource was only seen in a response. */
  readonly creator: string | undefined;
  /** The resource's fields, keyed by normalized name. */
  readonly fields: ReadonlyMap<string, Id>;
  /** The ids in the path of the request that returned this resource, by resource kind. */
  readonly parents: ReadonlyMap<string, unknown>;
  readonly ids: Map<string, Id | undefined>;
  isDeleted: boolean;
}

/**
 * Writes target only this many of the oldest resources, so that they conflict, and the rest stay untouched
 * for the final check.
 */
const CONTENDED = 2;
const LISTED_MAX = 20;
/** Ids that are not the target of a write are chosen from this many of the newest resources. */
const CANDIDATES_MAX = 200;

export class KnownIds {
  /** The field names whose values the user configured, which are never replaced. */
  private readonly fixed: ReadonlySet<string>;
  /** Indexes of the known resources. Each list is ordered oldest first. */
  private readonly byKind = new Map<string, Resource[]>();
  private readonly byParent = new Map<string, Resource[]>();
  private readonly byField = new Map<string, Resource[]>();
  /**
   * The ids of objects nested in responses, such as a product's `variants`, keyed by the stem of the field
   * name.
   */
  private readonly nested = new Map<string, Id[]>();

  constructor(fixed: Iterable<string> = []) {
    this.fixed = new Set(fixed);
  }

  private readonly ofKind = (kind: string): readonly Resource[] => this.byKind.get(kind) ?? [];

  private add(
    kind: string,
    leaves: ReturnType<typeof leavesOf>,
    { route, input }: Exchange,
    creator?: string,
  ): Resource {
    // In `/classes/{name}`, the collection's name also counts as a field of each resource in it.
    const ofPath = route.isItem ? [] : route.slots.filter((slot) => slot.kind === kind);
    leaves.push(...ofPath.flatMap(({ name }) => leavesOf({ [name]: input.path?.[name] })));
    const fields = new Map(leaves.toReversed().map(([name, value]) => [plainName(name), value]));
    const parents = new Map(route.slots.map((slot) => [slot.kind, input.path?.[slot.name]]));
    const resource = { kind, creator, fields, parents, ids: new Map(), isDeleted: false };
    const id = idOf(resource, "id");
    if (creator === undefined && this.ofKind(kind).some((each) => idOf(each, "id") === id)) return resource;
    pushTo(this.byKind, kind, resource);
    for (const [parent, parentId] of parents)
      if (parent !== kind) pushTo(this.byParent, keyOf(parent, parentId), resource);
    for (const name of fields.keys()) pushTo(this.byField, name, resource);
    return resource;
  }

  private learnNested({ body }: Exchange): void {
    const { nested } = this;
    for (const [name, { id, _id }] of objectsIn(body)) {
      const [known, own] = [nested.get(stemOf(name)) ?? [], id ?? _id];
      if (isId(own) && known.length < LISTED_MAX && !known.includes(own)) pushTo(nested, stemOf(name), own);
    }
  }

  private learnCreation(exchange: Exchange): void {
    const { route, input, body, location, operation } = exchange;
    const { kind = route.kind, read, links } = route.creates ?? {};
    const name = read?.slots.at(-1)?.name ?? "id";
    const linked = Object.entries(links ?? {}).map(([key, link]) => ({
      [key.replace(/^path\./, "")]: follow(textOf(link), body),
    }));
    const inPath = route.isItem ? input.path?.[route.slots.at(-1)?.name ?? ""] : lastSegment(location);
    const sources = [
      linked,
      { [name]: inPath },
      isId(body) && /^[\w-]+$/.test(String(body)) ? { id: body } : body,
      input.body,
    ];
    const resource = this.add(kind, sources.flatMap(leavesOf), exchange, operation);
    const id = idOf(resource, name);
    if (read === undefined || id === undefined) return;
    const path = Object.fromEntries(
      read.slots.map((slot, at) => [
        slot.name,
        slot.name === name ? id : input.path?.[route.slots[at]?.name ?? ""],
      ]),
    );
    exchange.created = { id: String(id), read: { path }, path: pathOf(read, { path }) };
  }

  /** Collects the ids in a response. If the request created a resource, this also sets `exchange.created`. */
  learn(exchange: Exchange): void {
    const { ofKind, byParent } = this;
    const { route, input, body } = exchange;
    const last = route.slots.at(-1)?.name ?? "";
    if (route.isItem && (isNotFound(exchange) || (route.method === "DELETE" && isSuccess(exchange)))) {
      const id = input.path?.[last];
      for (const each of ofKind(route.kind)) if (idOf(each, last) === id) each.isDeleted = true;
      for (const each of byParent.get(keyOf(route.kind, id)) ?? []) each.isDeleted = true;
    }
    if (!isSuccess(exchange)) return;
    if (route.method === "DELETE" && route.slots.length === 0)
      for (const [name, id] of leavesOf([input.query, input.body]))
        for (const each of route.idKinds?.has(name) ? ofKind(route.idKinds.get(name) as string) : [])
          if (String(idOf(each, nameInSource(route, name))) === String(id)) each.isDeleted = true;
    if (route.method === "GET") this.learnNested(exchange);
    if (route.creates !== undefined || (route.method === "POST" && !route.isItem))
      this.learnCreation(exchange);
    else if (route.method === "GET" && !route.isItem) {
      for (const item of itemsIn(body).slice(0, LISTED_MAX)) this.add(route.kind, leavesOf(item), exchange);
    }
  }

  /**
   * Replaces the made-up ids in `input` with known ones, preferring resources that `operation` created
   * itself.
   */
  fill(route: Route, input: Input, operation: string): Input {
    const { fixed, ofKind, byField, nested } = this;
    const draw = createDraw(input.seed ?? 0);
    const changes = isChange({ route });
    /** The id chosen for each resource kind, so that the path and the body refer to the same resource. */
    const chosen = new Map<string, unknown>();

    function choose(kind: string, name: string, isTarget: boolean, label = name): Id | undefined {
      const all = ofKind(kind).filter((each) => idOf(each, name) !== undefined);
      const live = all.filter(({ isDeleted }) => !isDeleted);
      const own = live.filter(({ creator }) => creator !== undefined);
      const isOwnOnly = route.method === "DELETE" || all.some(({ creator }) => creator !== undefined);
      const targets = isOwnOnly ? own : live;
      const candidates = isTarget ? targets.slice(0, CONTENDED) : live.slice(-CANDIDATES_MAX);
      // Give each resource its own random rank, so that the choice is stable when a failing run is shrunk.
      const rank = (each: Resource): number =>
        draw.at(label).uniform(each.creator ?? String(idOf(each, name)));
      const resource =
        own.findLast(({ creator }) => creator === operation) ??
        candidates.map((each) => ({ each, rank: rank(each) })).sort((a, b) => a.rank - b.rank)[0]?.each;
      if (resource === undefined) {
        const field = plainName(name);
        if (isTarget || field === "id") return undefined;
        const holder = byField.get(field)?.findLast(({ isDeleted }) => !isDeleted);
        return holder?.fields.get(field);
      }
      for (const [parent, id] of resource.parents) if (!chosen.has(parent)) chosen.set(parent, id);
      return idOf(resource, name);
    }

    /**
     * Chooses an id for a field whose full name matches no resource kind, such as `fromAccountId` or
     * `productVariantId`.
     */
    function chooseByWords(noun: string, label: string): Id | undefined {
      const kinds = [noun, wordsOf(noun).at(-1) ?? ""].map(stemOf);
      const [, last = ""] = kinds;
      const ids = kinds.flatMap((kind) => (ofKind(kind).length > 0 ? [] : (nested.get(kind) ?? [])));
      return choose(last, "id", false, label) ?? ids[Math.floor(draw.uniform(label) * ids.length)];
    }

    function withIds(value: unknown, schema: unknown, label: string): unknown {
      const parts = partsOf(schema);
      if (Array.isArray(value))
        return value.map((each, at) =>
          withIds(each, { allOf: parts.map(({ items }) => items) }, `${label}/${at}`),
        );
      if (!isObject(value)) return value;
      return mapFields(value, (field, name) => {
        if (fixed.has(name)) return field;
        const given = isId([field].flat()[0]) ? route.idKinds?.get(name) : undefined;
        if (given !== undefined) {
          const isTarget = changes && route.slots.length === 0;
          const id = choose(given, nameInSource(route, name), isTarget, `${label}/${name}`);
          return id === undefined ? field : inPlaceOf(field, id);
        }
        // An `id` at the top level, or in an item of a batch update, identifies the resource being changed.
        const isSelf = name === "id" && /^(?:(?:\/input)?\/\d+)?$/.test(label) && changes;
        const noun = REFERENCE.exec(name)?.[1];
        const inner = { allOf: parts.map(({ properties }) => fieldsOf(properties)[name]) };
        if (noun === undefined && !isSelf) return withIds(field, inner, `${label}/${name}`);
        const kind = noun === undefined || noun === "parent" ? route.kind : stemOf(noun);
        const isNew = route.creates?.kind === kind && noun !== "parent" && !route.isItem;
        if (isNew || (noun === "parent" && changes))
          return isNew || isRequired(parts, name) ? field : undefined;
        const id =
          chosen.get(kind) ??
          choose(kind, noun === "parent" ? "id" : name, isSelf, `${label}/${name}`) ??
          (noun === undefined ? undefined : chooseByWords(noun, `${label}/${name}`));
        if (!isId(id)) return isRequired(parts, name) ? field : undefined;
        if (isOnSocket(route.method) && label.startsWith("/subscribe/")) chosen.set(kind, id);
        return inPlaceOf(field, id);
      });
    }

    const path = { ...input.path };
    for (const [at, { name, kind }] of route.slots.toReversed().entries()) {
      const isNew = at === 0 && route.isItem && route.creates !== undefined && draw.uniform("new") < 0.7;
      const isShared = route.slots.filter((slot) => slot.kind === kind).length > 1;
      if (!fixed.has(name) && !isNew)
        path[name] =
          (isShared ? undefined : chosen.get(kind)) ??
          choose(kind, name, changes && at === 0) ??
          (route.isItem && at === 0
            ? undefined
            : choose(stemOf(name.replace(/_?(?:id|name)$/i, "")), name, false)) ??
          path[name];
      chosen.set(kind, path[name]);
    }
    const required = route.parameters.filter((each) => each["required"] === true).map(({ name }) => name);
    const filled = {
      ...input,
      path,
      query: withIds(input.query, { required }, ""),
      body: withIds(input.body, route.body?.media["schema"], ""),
    };
    return JSON.parse(JSON.stringify(filled)) as Input;
  }
}

function inPlaceOf(field: unknown, id: Id): unknown {
  const typed = idAs(typeof [field].flat()[0] === "string", id);
  return Array.isArray(field) ? [typed] : typed;
}

/** Whether the field is required. If the schema has no `required` list, assume that it is. */
function isRequired(parts: ReturnType<typeof partsOf>, name: string): boolean {
  return (
    parts.every(({ required }) => required === undefined) ||
    parts.some(({ required }) => listOf(required).includes(name))
  );
}

const keyOf = (kind: string, id: unknown): string => JSON.stringify([kind, id]);

function idOf(resource: Resource, parameter: string): Id | undefined {
  if (!resource.ids.has(parameter)) resource.ids.set(parameter, findId(resource, parameter));
  return resource.ids.get(parameter);
}

function follow(link: string, body: unknown): unknown {
  const [source, ...keys] = link.split("/");
  if (source !== "$response.body#") return undefined;
  return valueAt(body, keys.map(unescapePointer));
}
