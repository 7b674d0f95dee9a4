/** Generates API requests that are likely to race, by using two users, two resources per kind and repeated values. */
import type { Data } from "../../../engine/contract/history.ts";
import { createDraw } from "../../../engine/kernel/draw.ts";
import {
  type Accepted,
  convertedTo,
  LOG_IN,
  logInUsers,
  referenceTo,
  type RequestChoice,
  type RequestSource,
  SETUP_VALUES,
  type TrialRequest,
  USUAL_CHOICE,
  withFieldSet,
} from "../request-source.ts";
import { findId, itemsIn, REFERENCE } from "./ids.ts";
import { drawInput } from "./inputs.ts";
import {
  type Fields,
  fieldsOf,
  type Id,
  isId,
  isObject,
  mapFields,
  objectsIn,
  plainName,
  stemOf,
  wordsOf,
} from "./json.ts";
import { fieldNames, type Input, nameInSource, type Route } from "./routes.ts";
import { withOtherNames } from "./shared-values.ts";
import type { Api } from "./session.ts";
import { IDEMPOTENCY_KEY, idempotencyKeyOf } from "./idempotency-key.ts";
import { isListener, isOnSocket } from "../sockets/methods.ts";

interface Resource {
  /** The id of the request whose response contained this resource. */
  readonly origin: string;
  readonly kind: string;
  readonly owner: number;
  /** True if the resource was found in a list and not created by our requests, such as a team's first member. */
  readonly isListed: boolean;
  /** The resource's fields by normalized name. Each is a reference into the response, or else the value that was sent. */
  readonly fields: ReadonlyMap<string, Id>;
  /** The ids in the path of the request that returned this resource, by resource kind. */
  readonly parents: ReadonlyMap<string, unknown>;
}

interface Style {
  readonly isSmall: boolean;
  readonly sharesTexts: boolean;
  readonly usesExamples: boolean;
  /** Adds an idempotency key, for services that require one without declaring it. */
  readonly hasKey?: boolean;
  readonly isMinimal?: boolean;
}

/** Strategies for filling in a request. Small numbers hit limits quickly; shared texts refer to resources by code or name. */
const STYLES: readonly [Style, ...Style[]] = [
  { isSmall: true, sharesTexts: false, usesExamples: false },
  { isSmall: true, sharesTexts: true, usesExamples: false },
  { isSmall: false, sharesTexts: false, usesExamples: false },
  { isSmall: false, sharesTexts: false, usesExamples: true },
  { isSmall: false, sharesTexts: true, usesExamples: false },
  { isSmall: false, sharesTexts: false, usesExamples: false },
  { isSmall: true, sharesTexts: false, usesExamples: false, isMinimal: true },
  { isSmall: true, sharesTexts: false, usesExamples: false, hasKey: true },
];

/** The value for numeric fields of new resources, such as stock or capacity. */
const CAPACITY = 3;
const READS_FIRST = 30;
/** The maximum number of list endpoints that are searched for seed data. */
const LISTS_MAX = 20;
/** Matches fields whose values the service issues, so they must be copied from a response. */
const ISSUED = /(?:version|revision|token)$|^ifmatch$/;
const OWN_ID = /^_?id$/;
/** Matches names that give a resource's role instead of its kind, as in `from` or `targetId`. */
const ROLE = /^(?:from|to|source|target|destination|sender|recipient|receiver|other|parent)$/;

export function createApiRequests({ routes, values }: Api, hasLogin: boolean): RequestSource {
  const byName = new Map(routes.map((route) => [route.name, route]));
  const resources: Resource[] = [];
  /** The value that each response reference had when it was created. */
  const seen = new Map<unknown, Id>();
  const namedBy = new WeakMap<TrialRequest, readonly Resource[]>();
  const hasKind = (kind: string): boolean => resources.some((each) => each.kind === kind);
  /** The kinds of seed data that were found in lists, but that no request refers to by name. */
  const unnamed: string[] = [];
  /** The nouns by which write requests refer to resources, in paths and in fields such as `productId`. */
  const nouns = new Set(
    routes.flatMap((route) =>
      route.method === "GET"
        ? []
        : [
            ...route.slots.map(({ kind }) => kind),
            ...fieldNames(route).flatMap((name) =>
              values.has(name) ? [] : (REFERENCE.exec(name)?.[1] ?? []),
            ),
          ],
    ),
  );

  function add(kind: string, request: TrialRequest, { id, output }: Accepted, item?: unknown): void {
    const { path = {}, body } = fieldsOf(request.input);
    const fields = new Map<string, Id>();
    const queue = [{ value: output as unknown, names: [] as string[], isInside: item === undefined }];
    for (const { value, names, isInside } of queue) {
      for (const [name, inner] of typeof value === "object" ? Object.entries(value ?? {}) : [])
        queue.push({ value: inner, names: [...names, name], isInside: isInside || inner === item });
      const last = names.at(-1) ?? "";
      const name = names.length > 1 ? plainName(last) : OUTER_FIELDS[last];
      if (!isInside || !isId(value) || name === undefined) continue;
      // Also register the field under its parent's name, so that `refresh: { token }` can be sent as `refreshToken`.
      for (const each of [name, plainName(names.slice(-2).join(""))])
        if (!fields.has(each)) fields.set(each, referenceTo(id, names));
      seen.set(referenceTo(id, names), value);
    }
    const route = byName.get(request.f);
    const sent = [
      ...Object.entries(fieldsOf(body)),
      ...(route?.isItem ? Object.entries(fieldsOf(path)) : []),
    ];
    for (const [name, value] of sent)
      if (isId(value) && !fields.has(plainName(name))) fields.set(plainName(name), value);
    const located =
      fields.get("location") ??
      (/^[\w-]+$/.test(String(seen.get(fields.get("body")) ?? "")) && fields.get("body"));
    if (located && !fields.has("id")) fields.set("id", located);
    const slots = route?.slots.filter((slot) => slot.kind !== kind) ?? [];
    const parents = new Map(slots.map((slot) => [slot.kind, fieldsOf(path)[slot.name]]));
    resources.push({
      origin: id,
      kind,
      owner: request.user ?? 1,
      isListed: item !== undefined,
      fields,
      parents,
    });
  }

  function request(f: string, choice: RequestChoice): TrialRequest | null {
    const route = byName.get(f) as Route;
    const { isSmall, sharesTexts, usesExamples, isMinimal = false } = STYLES[choice.style] ?? STYLES[0];
    function draw(count: number): Input {
      const seed = 4 * createDraw(`${f} ${choice.style} ${count}`).int("seed", 0, 1e8);
      const amount = isSmall ? choice.amount : undefined;
      // Requests conflict only through resources that both refer to, so the first style also includes optional references.
      const included = choice.style === 0 ? route.idKinds : undefined;
      return drawInput(route, values, seed + (usesExamples ? 3 : 0), { amount, isMinimal, included });
    }
    // When `choice.half` splits a POST into two requests, they get different names but share all other values, such as tags.
    const isShared = choice.half !== undefined && route.method === "POST";
    const { seed: _, ...drawn } = draw(isShared ? 0 : choice.values);
    if (isShared) drawn.body = withOtherNames(drawn.body, draw(choice.values).body);
    if (isShared && drawn.body === undefined) return null;
    const half = isShared ? undefined : choice.half;
    const named: Resource[] = [];

    /** Picks a resource of this kind. If the request already uses one, picks a different one where possible. */
    function pick(kind: string, isInPath = false): Resource | undefined {
      const all = resources.filter((each) => each.kind === kind);
      const own = all.filter(({ owner }) => owner === choice.owner);
      const isRepeat = named.some((each) => each.kind === kind);
      // A user id in the path of an action, such as following or paying, should refer to another user.
      const others = all.filter((each) => !own.includes(each));
      const list = kind === "user" && isInPath && !route.isItem ? [...others, ...own] : [...own, ...others];
      const listed = choice.resource === 2 && named.length === 0 ? list.slice(2) : [];
      const found =
        all.find((each) => choice.shares?.includes(each.origin) === true && !named.includes(each)) ??
        listed.find(({ isListed }) => isListed) ??
        list[(choice.resource + Number(isRepeat)) % Math.min(2, list.length)];
      if (found !== undefined) named.push(found);
      return found;
    }

    /** Resolves a field such as `fromAccountId`, `couponCode` or `product` to the matching value of an existing resource. */
    function referenceOf(name: string, isOutermost: boolean): Id | undefined {
      const given = route.idKinds?.get(name);
      const linked = given === undefined ? undefined : pick(given);
      if (linked !== undefined) return findId(linked, nameInSource(route, name));
      const noun = REFERENCE.exec(name)?.[1];
      if (name === "id" && isOutermost && route.isItem) return named[0] && findId(named[0], "id");
      if (noun === undefined && !sharesTexts) return undefined;
      const words = wordsOf(noun ?? name);
      const kind =
        kindsOf(noun ?? name).find(hasKind) ??
        (ROLE.test(plainName(noun ?? name))
          ? (route.slots.at(-1) ?? resources.findLast(({ kind }) => kind !== "user"))?.kind
          : undefined);
      if (kind === undefined || (kind === route.creates?.kind && !ROLE.test(words[0] ?? "")))
        return undefined;
      const resource = pick(kind);
      return resource && findId(resource, ROLE.test(words[0] ?? "") ? "id" : name);
    }

    /** Resolves a nested `id`, as in `product: { id }`, or in an item that repeats a resource's fields, such as its name and price. */
    function innerIdOf(owner: string, object: Fields): Id | undefined {
      const shared = ({ fields }: Resource): number =>
        Object.keys(object).filter((name) => !OWN_ID.test(name) && fields.has(plainName(name))).length;
      const others = resources.filter(({ kind }) => kind !== route.creates?.kind);
      const [likest] = others.filter((each) => shared(each) > 0).toSorted((a, b) => shared(b) - shared(a));
      const kind = kindsOf(owner).find((each) => others.some((other) => other.kind === each)) ?? likest?.kind;
      const resource = kind === undefined ? undefined : pick(kind);
      return resource && findId(resource, "id");
    }

    /** Guesses an id for an unknown resource kind. Seed data usually starts at id 1, or is in another list, such as a catalog. */
    function guessOf(name: string, example: Id): Id | undefined {
      const noun = REFERENCE.exec(name)?.[1];
      if (!sharesTexts || noun === undefined || stemOf(noun) === route.creates?.kind) return undefined;
      const number = /^\d+$/.test(String(example)) ? 1 + (choice.resource % 2) : undefined;
      const resource = (isSmall && number) || unnamed[0] === undefined ? undefined : pick(unnamed[0]);
      return resource === undefined ? number : findId(resource, "id");
    }

    /** Copies a version or token from the target resource, or a text such as a code from another resource. */
    function sharedOf(name: string, value: unknown): Id | undefined {
      const plain =
        plainName(name) === "ifmatch" ? "etag" : plainName(name).replace(/^(?:expected|current)(?=.)/, "");
      if (!ISSUED.test(plainName(name)) && !(sharesTexts && typeof value === "string")) return undefined;
      const others = resources.filter(
        ({ owner, kind }) => owner === choice.owner && kind !== route.creates?.kind,
      );
      return [...named, ...others].find(({ fields }) => fields.has(plain))?.fields.get(plain);
    }

    function filled(value: unknown, isOutermost: boolean, owner?: string): unknown {
      if (Array.isArray(value))
        return value.slice(0, isSmall ? 1 : undefined).map((each) => filled(each, false, owner));
      if (!isObject(value)) return value;
      return mapFields(value, (field, name) => {
        // A socket message must refer to the same resource that its connection subscribed to.
        if (isOnSocket(route.method) && (isOutermost || owner === "subscribe")) named.length = 0;
        const example = [field].flat()[0];
        const found =
          values.has(name) || !isId(example)
            ? undefined
            : OWN_ID.test(name) && owner !== undefined && route.idKinds?.has(name) !== true
              ? innerIdOf(owner, value)
              : (referenceOf(name, isOutermost) ?? sharedOf(name, example) ?? guessOf(name, example));
        if (found === undefined)
          return values.has(name) ? field : filled(field, false, name === "connect" ? owner : name);
        const [isText, isDigits] = [
          typeof seen.get(found) === "string",
          /^\d{1,15}$/.test(String(seen.get(found))),
        ];
        const type = typeof example === "string" ? !isText && "text" : isText && isDigits && "number";
        const typed = type === false ? found : convertedTo(String(found), type);
        return Array.isArray(field) ? [typed] : typed;
      });
    }

    const path: Record<string, unknown> = { ...drawn.path };
    const parents = new Map<string, unknown>();
    for (const [at, { name, kind }] of route.slots.toReversed().entries()) {
      const isNew = at === 0 && route.isItem && route.creates !== undefined && choice.values >= SETUP_VALUES;
      if (values.has(name) || isNew) continue;
      const resource = parents.has(kind) ? undefined : pick(kind, true);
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
    const body = filled(drawn.body, true);
    const fields = Object.entries(fieldsOf(body));
    if (half !== undefined && (fields.length < 2 || !/^(?:PATCH|PUT)$/.test(route.method))) return null;
    const isKept = ([name]: readonly [string, unknown], at: number): boolean =>
      at % 2 === half || ISSUED.test(plainName(name));
    const input = {
      ...drawn,
      path: route.slots.length > 0 ? path : undefined,
      query: filled(drawn.query, false),
      header:
        choice.hasKey === true || STYLES[choice.style]?.hasKey === true
          ? {
              ...fieldsOf(filled(drawn.header, false)),
              [IDEMPOTENCY_KEY]: idempotencyKeyOf(JSON.stringify([f, choice])),
            }
          : filled(drawn.header, false),
      body: half === undefined ? body : Object.fromEntries(fields.filter(isKept)),
    };
    const made: TrialRequest = {
      f,
      key: "k1",
      input: JSON.parse(JSON.stringify(input)) as Data,
      ...(choice.user === 2 && { user: 2 }),
    };
    namedBy.set(made, named);
    return made;
  }

  /** Whether the route creates a resource. A POST without an `/:id` route counts if it has a GET list or a write uses its kind. */
  const isCreation = (route: Route): boolean =>
    route.creates !== undefined ||
    (route.method === "POST" &&
      route.slots.length === 0 &&
      (routes.some(({ method, path }) => method === "GET" && path === route.path) ||
        [...nouns].some((noun) => kindsOf(noun).slice(0, 2).includes(route.kind))));

  async function prepare(keep: Parameters<RequestSource["prepare"]>[0]): Promise<number> {
    const answers: (readonly [TrialRequest, Accepted])[] = [];
    const listed = new Set<Route>();

    async function create(route: Route, user: 1 | 2, values: number): Promise<TrialRequest | null> {
      for (const style of STYLES.keys()) {
        const choice = {
          ...USUAL_CHOICE,
          user,
          owner: user,
          values: SETUP_VALUES + values,
          amount: CAPACITY,
          style,
        };
        const sent = request(route.name, choice) as TrialRequest;
        const accepted = await keep(sent);
        if (accepted === null) continue;
        add(route.creates?.kind ?? route.kind, sent, accepted);
        answers.push([sent, accepted]);
        return sent;
      }
      return null;
    }

    async function addListed(route: Route, count: number): Promise<void> {
      const sent = request(route.name, USUAL_CHOICE) as TrialRequest;
      const accepted = await keep(sent);
      listed.add(route);
      if (accepted !== null) answers.push([sent, accepted]);
      const known = new Set(
        resources.flatMap((each) => (each.kind === route.kind ? String(seen.get(findId(each, "id"))) : [])),
      );
      const items = accepted === null ? [] : itemsIn(fieldsOf(accepted.output)["body"]).filter(isObject);
      for (const item of items.filter(({ id, _id }) => !known.has(String(id ?? _id))).slice(0, count))
        add(route.kind, sent, accepted as Accepted, item);
    }

    const missing = (): string[] =>
      [...nouns].filter((noun) => !ROLE.test(plainName(noun)) && !hasKind(stemOf(noun)));

    /** Finds missing resources nested in earlier responses, such as a product's `variants` or items with a `variantId`. */
    function addNested(): void {
      for (const noun of missing()) {
        const [kind = "", last = ""] = kindsOf(noun);
        const isNamed = ([name, object]: readonly [string, Fields]): boolean =>
          [kind, last].includes(stemOf(name))
            ? isId(object["id"] ?? object["_id"])
            : Object.keys(object).some((key) => plainName(key) === `${plainName(noun)}id`);
        const found = answers.flatMap(([sent, accepted]) =>
          // Skip the top-level object of a creation's response, because it may just echo our made-up values.
          objectsIn(fieldsOf(accepted.output)["body"])
            .filter((each) => isNamed(each) && (each[0] !== "" || byName.get(sent.f)?.method === "GET"))
            .map(([, item]) => ({ sent, accepted, item })),
        );
        if (!hasKind(last))
          for (const { sent, accepted, item } of found.slice(0, 2)) add(kind, sent, accepted, item);
      }
    }

    /** Searches lists for the resources that are still missing. They may be seed data that only administrators can create. */
    async function addSeeds(): Promise<void> {
      addNested();
      const isWanted = ({ kind }: Route): boolean => missing().some((noun) => kindsOf(noun).includes(kind));
      const lists = routes
        .filter((each) => each.method === "GET" && each.slots.length === 0 && !listed.has(each))
        .toSorted((a, b) => Number(isWanted(b)) - Number(isWanted(a)));
      for (const route of lists.filter(({ kind }) => !hasKind(kind)).slice(0, LISTS_MAX)) {
        if (missing().every((noun) => kindsOf(noun).some(hasKind))) return;
        const isNamed = isWanted(route);
        await addListed(route, 2);
        addNested();
        const items = resources.filter(({ kind, fields }) => kind === route.kind && fields.has("id"));
        if (!isNamed && items.length > 1) unnamed.push(route.kind);
      }
    }

    /** Creates a replacement for a used-up parent. If an order can have only one invoice, trials still need two orders without one. */
    async function replace(spent: Resource | undefined): Promise<void> {
      const route = routes.find(
        (each) => isCreation(each) && (each.creates?.kind ?? each.kind) === spent?.kind,
      );
      if (spent === undefined || route === undefined || spent.kind === "user") return;
      if ((await create(route, 1, resources.length + 3)) === null) return;
      resources.push(...resources.splice(resources.indexOf(spent), 1));
    }

    const logins = hasLogin ? await logInUsers(keep) : [];
    for (const [at, login] of logins.entries()) add("user", { f: LOG_IN, key: "k1", user: at + 1 }, login);
    const userCount = Math.max(1, logins.length);
    // List the resource kinds that no request creates, because the seed data may contain them.
    const needed = (kind: string): boolean =>
      !routes.some((route) => isCreation(route) && route.kind === kind) &&
      !resources.some((each) => each.kind === kind);
    for (const route of routes.filter(
      ({ method, slots, kind }) => method === "GET" && slots.length === 0 && needed(kind),
    )) {
      if (!routes.some((each) => each !== route && each.method !== "GET" && mentions(each, route.kind)))
        continue;
      await addListed(route, 2);
    }
    // Creations are tried twice, because a body may refer to a kind of resource that is created later.
    const waiting = new Set(routes.filter(isCreation));
    async function createWaiting(): Promise<void> {
      for (const route of [...waiting, ...waiting]) {
        const first = waiting.has(route) ? await create(route, 1, 0) : null;
        if (first === null) continue;
        waiting.delete(route);
        // If each user may have only one such resource, create none for the second user, so that a trial still can.
        if ((await create(route, 1, 1)) === null) await replace(namedBy.get(first)?.[0]);
        else if (userCount === 2) await create(route, 2, 2);
      }
    }
    await createWaiting();
    const count = resources.length;
    await addSeeds();
    if (resources.length > count) await createWaiting();
    // List child collections, because creating a parent may have created a child.
    for (const route of routes)
      if (
        route.method === "GET" &&
        !route.isItem &&
        route.slots.length > 0 &&
        routes.some(({ creates }) => creates?.kind === route.kind)
      )
        await addListed(route, 1);
    return userCount;
  }

  const isRead = ({ method }: Route): boolean => method === "GET";
  // Only the first operations in the list are explored, so at most `READS_FIRST` reads come before the writes.
  const all = routes.filter(isRead);
  const isCreated = ({ kind }: Route): number => Number(routes.some(({ creates }) => creates?.kind === kind));
  const reads = all.length > READS_FIRST ? all.toSorted((a, b) => isCreated(b) - isCreated(a)) : all;
  return {
    operations: reads
      .toSpliced(READS_FIRST, 0, ...routes.filter((route) => !isRead(route) && !isListener(route.method)))
      .map(({ name }) => name),
    listeners: routes.filter(({ method }) => isListener(method)).map(({ name }) => name),
    styleCount: STYLES.length,
    withField: (input, { path, value }) => withFieldSet(input, { path: ["body", ...path], value }),
    prepare,
    request,
  };
}

/** The top-level fields of an operation's output that may hold an id or a version. */
const OUTER_FIELDS: Readonly<Record<string, string>> = { body: "body", location: "location", etag: "etag" };

/** The resource kinds that a noun such as `productVariant` may mean, most likely first. */
const kindsOf = (noun: string): string[] => [noun, ...wordsOf(noun).toReversed()].map(stemOf);

/** Whether a route refers to a resource kind, in its path or in its body's fields. */
const mentions = (route: Route, kind: string): boolean =>
  route.slots.some((slot) => slot.kind === kind) ||
  [...(route.idKinds?.values() ?? [])].includes(kind) ||
  fieldNames(route).some((name) => plainName(name).includes(kind));
