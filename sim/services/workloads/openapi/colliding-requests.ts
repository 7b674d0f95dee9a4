/** The requests of trials for an API: two users, two resources of each kind, and values that repeat. */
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
  /** The id of the request whose response has it. */
  readonly origin: string;
  readonly kind: string;
  readonly owner: number;
  /** No request of ours has created it, as with the first member of a team. */
  readonly isListed: boolean;
  /** References to a response, or else what was sent. By their plain names. */
  readonly fields: ReadonlyMap<string, Id>;
  /** The ids in the path that it came from, by kind. */
  readonly parents: ReadonlyMap<string, unknown>;
}

interface Style {
  readonly isSmall: boolean;
  readonly sharesTexts: boolean;
  readonly usesExamples: boolean;
  /** For a service that demands an idempotency key, and does not describe it. */
  readonly hasKey?: boolean;
  readonly isMinimal?: boolean;
}

/** Small numbers reach limits soon. Texts of other resources make a request find them by a code or a name. */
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

/** Stocks and capacities of new resources. */
const CAPACITY = 3;
const READS_FIRST = 30;
/** The lists that are searched for seed data. */
const LISTS_MAX = 20;
/** Only the service can have chosen these. */
const ISSUED = /(?:version|revision|token)$|^ifmatch$/;
const OWN_ID = /^_?id$/;
/** Such as `from` or `targetId`: the role of a resource, and not its kind. */
const ROLE = /^(?:from|to|source|target|destination|sender|recipient|receiver|other|parent)$/;

export function createApiRequests({ routes, values }: Api, hasLogin: boolean): RequestSource {
  const byName = new Map(routes.map((route) => [route.name, route]));
  const resources: Resource[] = [];
  /** What the references stood for when they were made. */
  const seen = new Map<unknown, Id>();
  const namedBy = new WeakMap<TrialRequest, readonly Resource[]>();
  const hasKind = (kind: string): boolean => resources.some((each) => each.kind === kind);
  /** The kinds of listed seed data that no request names. */
  const unnamed: string[] = [];
  /** The nouns by which writes name resources, in paths and in fields such as `productId`. */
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
      // `refresh: { token }` is sent as `refreshToken`.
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
      // Requests meet at the resources that they name, so the first style has the optional references too.
      const included = choice.style === 0 ? route.idKinds : undefined;
      return drawInput(route, values, seed + (usesExamples ? 3 : 0), { amount, isMinimal, included });
    }
    // Two halves of a POST have other names, and the same tags.
    const isShared = choice.half !== undefined && route.method === "POST";
    const { seed: _, ...drawn } = draw(isShared ? 0 : choice.values);
    if (isShared) drawn.body = withOtherNames(drawn.body, draw(choice.values).body);
    if (isShared && drawn.body === undefined) return null;
    const half = isShared ? undefined : choice.half;
    const named: Resource[] = [];

    /** The second resource of a kind in one request is not the first. */
    function pick(kind: string, isInPath = false): Resource | undefined {
      const all = resources.filter((each) => each.kind === kind);
      const own = all.filter(({ owner }) => owner === choice.owner);
      const isRepeat = named.some((each) => each.kind === kind);
      // A user id in a body names somebody else, as in following or paying.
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

    /** The kind of resource that a field such as `fromAccountId`, `couponCode` or `product` names, and its field. */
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

    /** The `id` in `product: { id }`, or in an item that repeats the fields of a resource, such as its name and price. */
    function innerIdOf(owner: string, object: Fields): Id | undefined {
      const shared = ({ fields }: Resource): number =>
        Object.keys(object).filter((name) => !OWN_ID.test(name) && fields.has(plainName(name))).length;
      const others = resources.filter(({ kind }) => kind !== route.creates?.kind);
      const [likest] = others.filter((each) => shared(each) > 0).toSorted((a, b) => shared(b) - shared(a));
      const kind = kindsOf(owner).find((each) => others.some((other) => other.kind === each)) ?? likest?.kind;
      const resource = kind === undefined ? undefined : pick(kind);
      return resource && findId(resource, "id");
    }

    /** For a reference to an unknown kind. Seed data begins at 1, or is in a list of another name, such as a catalog. */
    function guessOf(name: string, example: Id): Id | undefined {
      const noun = REFERENCE.exec(name)?.[1];
      if (!sharesTexts || noun === undefined || stemOf(noun) === route.creates?.kind) return undefined;
      const number = /^\d+$/.test(String(example)) ? 1 + (choice.resource % 2) : undefined;
      const resource = (isSmall && number) || unnamed[0] === undefined ? undefined : pick(unnamed[0]);
      return resource === undefined ? number : findId(resource, "id");
    }

    /** A version or a token of the resource at hand, or a text such as a code that another one has. */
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
        // A message is about the resource that its connection has subscribed to.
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
      // Seed data begins at 1.
      const guess = typeof path[name] === "number" ? 1 + (choice.resource % 2) : path[name];
      // A profile is named by the `username` of a user.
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

  /** A POST that no `:id` follows creates something too, if there is a list of it or a write names it, as `fromAccountId` does. */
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

    /** Objects inside the answers so far: the `variants` of a product, or the items that have a `variantId`. */
    function addNested(): void {
      for (const noun of missing()) {
        const [kind = "", last = ""] = kindsOf(noun);
        const isNamed = ([name, object]: readonly [string, Fields]): boolean =>
          [kind, last].includes(stemOf(name))
            ? isId(object["id"] ?? object["_id"])
            : Object.keys(object).some((key) => plainName(key) === `${plainName(noun)}id`);
        const found = answers.flatMap(([sent, accepted]) =>
          // What a creation answers may be what was made up for it.
          objectsIn(fieldsOf(accepted.output)["body"])
            .filter((each) => isNamed(each) && (each[0] !== "" || byName.get(sent.f)?.method === "GET"))
            .map(([, item]) => ({ sent, accepted, item })),
        );
        if (!hasKind(last))
          for (const { sent, accepted, item } of found.slice(0, 2)) add(kind, sent, accepted, item);
      }
    }

    /** What is still missing may be seed data: its creation is for administrators, or it has no list of its own. */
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

    /** An order has one invoice. Trials need two orders without one, so another takes the place of the first. */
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
    // What no request creates may be in the seed data.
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
    // A body may name a kind that comes later.
    const waiting = new Set(routes.filter(isCreation));
    async function createWaiting(): Promise<void> {
      for (const route of [...waiting, ...waiting]) {
        const first = waiting.has(route) ? await create(route, 1, 0) : null;
        if (first === null) continue;
        waiting.delete(route);
        // If a user may have only one, the second user keeps room for it.
        if ((await create(route, 1, 1)) === null) await replace(namedBy.get(first)?.[0]);
        else if (userCount === 2) await create(route, 2, 2);
      }
    }
    await createWaiting();
    const count = resources.length;
    await addSeeds();
    if (resources.length > count) await createWaiting();
    // Creating a parent may have created a child.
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
  // Only the first operations are surveyed, so the reads of a large API must leave room for its writes.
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

/** The fields of an output that may hold an id or a version. */
const OUTER_FIELDS: Readonly<Record<string, string>> = { body: "body", location: "location", etag: "etag" };

/** The kinds that a noun such as `productVariant` may stand for, the likeliest first. */
const kindsOf = (noun: string): string[] => [noun, ...wordsOf(noun).toReversed()].map(stemOf);

/** Whether a route names a kind of resource, in its path or in the fields of its body. */
const mentions = (route: Route, kind: string): boolean =>
  route.slots.some((slot) => slot.kind === kind) ||
  [...(route.idKinds?.values() ?? [])].includes(kind) ||
  fieldNames(route).some((name) => plainName(name).includes(kind));
