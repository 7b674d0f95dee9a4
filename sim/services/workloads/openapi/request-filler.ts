/** Builds one request for the race search, and fills in the ids, versions and codes of existing resources. */
import type { Data } from "../../../engine/contract/history.ts";
import { createDraw } from "../../../engine/kernel/draw.ts";
import { convertedTo, type RequestChoice, SETUP_VALUES, type TrialRequest } from "../request-source.ts";
import { findId, REFERENCE } from "./ids.ts";
import { drawInput } from "./inputs.ts";
import {
  type Fields,
  fieldsOf,
  type Id,
  isId,
  isObject,
  mapFields,
  plainName,
  stemOf,
  textOf,
  wordsOf,
} from "./json.ts";
import { type Input, nameInSource, type Route } from "./routes.ts";
import { withOtherNames } from "./shared-values.ts";
import { IDEMPOTENCY_KEY, idempotencyKeyOf } from "./idempotency-key.ts";
import { isOnSocket } from "../sockets/methods.ts";
import { kindsOf, type Resource, type ResourcePool, ROLE } from "./resource-pool.ts";

interface Style {
  readonly isSmall: boolean;
  readonly sharesTexts: boolean;
  readonly usesExamples: boolean;
  /** Adds an idempotency key, for services that require one without declaring it. */
  readonly hasKey?: boolean;
  readonly isMinimal?: boolean;
}

/**
 * Strategies for filling in a request. Small numbers hit limits quickly; shared texts refer to resources by
 * code or name.
 */
export const STYLES: readonly [Style, ...Style[]] = [
  { isSmall: true, sharesTexts: false, usesExamples: false },
  { isSmall: true, sharesTexts: true, usesExamples: false },
  { isSmall: false, sharesTexts: false, usesExamples: false },
  { isSmall: false, sharesTexts: false, usesExamples: true },
  { isSmall: false, sharesTexts: true, usesExamples: false },
  { isSmall: false, sharesTexts: false, usesExamples: false },
  { isSmall: true, sharesTexts: false, usesExamples: false, isMinimal: true },
  { isSmall: true, sharesTexts: false, usesExamples: false, hasKey: true },
];

/** Matches fields whose values the service issues, so they must be copied from a response. */
const ISSUED = /(?:version|revision|token)$|^ifmatch$/;
const OWN_ID = /^_?id$/;

export class RequestFiller {
  /** The resources that the request refers to, in the order in which they were picked. */
  readonly used: Resource[] = [];
  private readonly pool: ResourcePool;
  private readonly route: Route;
  private readonly choice: RequestChoice;
  private readonly style: Style;

  constructor(pool: ResourcePool, route: Route, choice: RequestChoice) {
    [this.pool, this.route, this.choice] = [pool, route, choice];
    this.style = STYLES[choice.style] ?? STYLES[0];
  }

  /**
   * Builds the request. Returns null if `choice.half` asks for half of its fields, and they cannot be split.
   */
  build(): TrialRequest | null {
    const { route, choice } = this;
    // When `choice.half` splits a POST into two requests, they get different names but share all other
    // values, such as tags.
    const isShared = choice.half !== undefined && route.method === "POST";
    const { seed: _, ...drawn } = this.draw(isShared ? 0 : choice.values);
    if (isShared) drawn.body = withOtherNames(drawn.body, this.draw(choice.values).body);
    if (isShared && drawn.body === undefined) return null;
    const path = route.slots.length > 0 ? this.filledPath(drawn) : undefined;
    let body = this.filled(drawn.body, true);
    if (choice.half !== undefined && !isShared) {
      const fields = Object.entries(fieldsOf(body));
      if (fields.length < 2 || !/^(?:PATCH|PUT)$/.test(route.method)) return null;
      body = Object.fromEntries(
        fields.filter(([name], at) => at % 2 === choice.half || ISSUED.test(plainName(name))),
      );
    }
    const query = this.filled(drawn.query, false);
    let header = this.filled(drawn.header, false);
    if (choice.hasKey === true || this.style.hasKey === true)
      header = {
        ...fieldsOf(header),
        [IDEMPOTENCY_KEY]: idempotencyKeyOf(JSON.stringify([route.name, choice])),
      };
    const input = JSON.parse(JSON.stringify({ ...drawn, path, query, header, body })) as Data;
    return { f: route.name, key: "k1", input, ...(choice.user === 2 && { user: 2 }) };
  }

  private draw(count: number): Input {
    const { route, choice, pool } = this;
    const { isSmall, usesExamples, isMinimal = false } = this.style;
    const seed = 4 * createDraw(`${route.name} ${choice.style} ${count}`).int("seed", 0, 1e8);
    const amount = isSmall ? choice.amount : undefined;
    // Requests conflict only through resources that both refer to, so the first style also includes optional
    // references.
    const included = choice.style === 0 ? route.idKinds : undefined;
    return drawInput(route, pool.values, seed + (usesExamples ? 3 : 0), { amount, isMinimal, included });
  }

  private filledPath(drawn: Input): Fields {
    const { route, choice } = this;
    const { resources, values } = this.pool;
    const path: Record<string, unknown> = { ...drawn.path };
    const parents = new Map<string, unknown>();
    for (const [at, { name, kind }] of route.slots.toReversed().entries()) {
      const isNew = at === 0 && route.isItem && route.creates !== undefined && choice.values >= SETUP_VALUES;
      if (values.has(name) || isNew) continue;
      const resource = parents.has(kind) ? undefined : this.pick(kind, true);
      for (const [parent, id] of resource?.parents ?? []) parents.set(parent, id);
      // The ids of seed data usually start at 1.
      const guess = typeof path[name] === "number" ? 1 + (choice.resource % 2) : path[name];
      // A parameter such as a profile's `username` can come from another kind of resource, such as a user.
      const shared = resources.findLast(({ fields }) => /name$/i.test(name) && fields.has(plainName(name)));
      path[name] =
        parents.get(kind) ??
        (resource && findId(resource, name)) ??
        shared?.fields.get(plainName(name)) ??
        guess;
    }
    return path;
  }

  private filled(value: unknown, isOutermost: boolean, owner?: string): unknown {
    if (Array.isArray(value))
      return value
        .slice(0, this.style.isSmall ? 1 : undefined)
        .map((each) => this.filled(each, false, owner));
    if (!isObject(value)) return value;
    const { route, pool } = this;
    const idOf = (name: string, example: Id): Id | undefined =>
      OWN_ID.test(name) && owner !== undefined && route.idKinds?.has(name) !== true
        ? this.innerIdOf(owner, value)
        : (this.referenceOf(name, isOutermost) ??
          this.sharedOf(name, example) ??
          this.guessOf(name, example));
    return mapFields(value, (field, name) => {
      // A socket message must refer to the same resource that its connection subscribed to.
      if (isOnSocket(route.method) && (isOutermost || owner === "subscribe")) this.used.length = 0;
      if (pool.values.has(name)) return field;
      const example = [field].flat()[0];
      const found = isId(example) ? idOf(name, example) : undefined;
      if (found === undefined) return this.filled(field, false, name === "connect" ? owner : name);
      const typed = typedLike(example, found, pool.seen.get(found));
      return Array.isArray(field) ? [typed] : typed;
    });
  }

  /** Picks a resource of this kind. If the request already uses one, picks a different one where possible. */
  private pick(kind: string, isInPath = false): Resource | undefined {
    const { route, choice, used } = this;
    const all = this.pool.resources.filter((each) => each.kind === kind);
    const own = all.filter(({ owner }) => owner === choice.owner);
    const isRepeat = used.some((each) => each.kind === kind);
    // A user id in the path of an action, such as following or paying, should refer to another user.
    const others = all.filter((each) => !own.includes(each));
    const list = kind === "user" && isInPath && !route.isItem ? [...others, ...own] : [...own, ...others];
    const listed = choice.resource === 2 && used.length === 0 ? list.slice(2) : [];
    const found =
      all.find((each) => choice.shares?.includes(each.origin) === true && !used.includes(each)) ??
      listed.find(({ isListed }) => isListed) ??
      list[(choice.resource + Number(isRepeat)) % Math.min(2, list.length)];
    if (found !== undefined) used.push(found);
    return found;
  }

  /**
   * Resolves a field such as `fromAccountId`, `couponCode` or `product` to the matching value of an existing
   * resource.
   */
  private referenceOf(name: string, isOutermost: boolean): Id | undefined {
    const { route, pool, used } = this;
    const given = route.idKinds?.get(name);
    const linked = given === undefined ? undefined : this.pick(given);
    if (linked !== undefined) return findId(linked, nameInSource(route, name));
    if (name === "id" && isOutermost && route.isItem) return used[0] && findId(used[0], "id");
    if (!REFERENCE.test(name) && !this.style.sharesTexts) return undefined;
    const noun = REFERENCE.exec(name)?.[1] ?? name;
    const hasRole = ROLE.test(wordsOf(noun)[0] ?? "");
    let kind = kindsOf(noun).find(pool.hasKind);
    if (ROLE.test(plainName(noun)))
      kind ??= (route.slots.at(-1) ?? pool.resources.findLast((each) => each.kind !== "user"))?.kind;
    if (kind === undefined || (kind === route.creates?.kind && !hasRole)) return undefined;
    const resource = this.pick(kind);
    return resource && findId(resource, hasRole ? "id" : name);
  }

  /**
   * Resolves a nested `id`, as in `product: { id }`, or in an item that repeats a resource's fields, such as
   * its name and price.
   */
  private innerIdOf(owner: string, object: Fields): Id | undefined {
    const shared = ({ fields }: Resource): number =>
      Object.keys(object).filter((name) => !OWN_ID.test(name) && fields.has(plainName(name))).length;
    const others = this.pool.resources.filter(({ kind }) => kind !== this.route.creates?.kind);
    const [likest] = others.filter((each) => shared(each) > 0).toSorted((a, b) => shared(b) - shared(a));
    const kind = kindsOf(owner).find((each) => others.some((other) => other.kind === each)) ?? likest?.kind;
    const resource = kind === undefined ? undefined : this.pick(kind);
    return resource && findId(resource, "id");
  }

  /**
   * Guesses an id for an unknown resource kind. Seed data usually starts at id 1, or is in another list, such
   * as a catalog.
   */
  private guessOf(name: string, example: Id): Id | undefined {
    const { sharesTexts, isSmall } = this.style;
    const [unnamed] = this.pool.unnamedKinds;
    const noun = REFERENCE.exec(name)?.[1];
    if (!sharesTexts || noun === undefined || stemOf(noun) === this.route.creates?.kind) return undefined;
    const number = /^\d+$/.test(String(example)) ? 1 + (this.choice.resource % 2) : undefined;
    const resource = (isSmall && number) || unnamed === undefined ? undefined : this.pick(unnamed);
    return resource === undefined ? number : findId(resource, "id");
  }

  /** Copies a version or token from the target resource, or a text such as a code from another resource. */
  private sharedOf(name: string, value: unknown): Id | undefined {
    const plain =
      plainName(name) === "ifmatch" ? "etag" : plainName(name).replace(/^(?:expected|current)(?=.)/, "");
    if (!ISSUED.test(plainName(name)) && !(this.style.sharesTexts && typeof value === "string"))
      return undefined;
    const others = this.pool.resources.filter(
      ({ owner, kind }) => owner === this.choice.owner && kind !== this.route.creates?.kind,
    );
    return [...this.used, ...others].find(({ fields }) => fields.has(plain))?.fields.get(plain);
  }
}

/**
 * Makes a reference yield the same JSON type as `example`. `value` is what the reference resolved to during
 * setup.
 */
function typedLike(example: unknown, reference: Id, value: Id | undefined): Id {
  if (typeof example === "string")
    return typeof value === "string" ? reference : convertedTo(String(reference), "text");
  return /^\d{1,15}$/.test(textOf(value)) ? convertedTo(String(reference), "number") : reference;
}
