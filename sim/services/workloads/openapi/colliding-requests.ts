/**
 * Generates API requests that are likely to race, by using two users, two resources per kind and repeated
 * values.
 */
import {
  type Accepted,
  LOG_IN,
  logInUsers,
  type RequestSource,
  SETUP_VALUES,
  type TrialRequest,
  USUAL_CHOICE,
  withFieldSet,
} from "../request-source.ts";
import { findId, itemsIn, REFERENCE } from "./ids.ts";
import { type Fields, fieldsOf, isId, isObject, objectsIn, plainName, stemOf } from "./json.ts";
import { fieldNames, mayWrite, type Route } from "./routes.ts";
import type { Api } from "./session.ts";
import { isListener } from "../sockets/methods.ts";
import { RequestFiller, STYLES } from "./request-filler.ts";
import { kindsOf, type Resource, ResourcePool, ROLE } from "./resource-pool.ts";

/** The value for numeric fields of new resources, such as stock or capacity. */
const CAPACITY = 3;
const READS_FIRST = 30;
/** The maximum number of list endpoints that are searched for seed data. */
const LISTS_MAX = 20;

type Keep = Parameters<RequestSource["prepare"]>[0];

export function createApiRequests(api: Api, hasLogin: boolean): RequestSource {
  const { routes } = api;
  const pool = new ResourcePool(api);
  // List at most `READS_FIRST` reads before the writes, because only the first operations in the list are
  // tested.
  const all = routes.filter(({ method }) => method === "GET");
  const isCreated = ({ kind }: Route): number => Number(routes.some(({ creates }) => creates?.kind === kind));
  const reads = all.length > READS_FIRST ? all.toSorted((a, b) => isCreated(b) - isCreated(a)) : all;
  return {
    operations: reads.toSpliced(READS_FIRST, 0, ...routes.filter(mayWrite)).map(({ name }) => name),
    listeners: routes.filter(({ method }) => isListener(method)).map(({ name }) => name),
    styleCount: STYLES.length,
    withField: (input, { path, value }) => withFieldSet(input, { path: ["body", ...path], value }),
    prepare: (keep) => new ResourceSetup(pool, keep).run(hasLogin),
    request: (f, choice) => new RequestFiller(pool, pool.routes.get(f) as Route, choice).build(),
  };
}

/**
 * Logs the users in, and fills the pool with resources: by creating them, or else by finding them in lists.
 */
class ResourceSetup {
  private readonly pool: ResourcePool;
  private readonly keep: Keep;
  private readonly routes: readonly Route[];
  /** The nouns by which write requests refer to resources, in paths and in fields such as `productId`. */
  private readonly nouns: readonly string[];
  private readonly responses: (readonly [TrialRequest, Accepted])[] = [];
  private readonly listed = new Set<Route>();

  constructor(pool: ResourcePool, keep: Keep) {
    [this.pool, this.keep, this.routes] = [pool, keep, [...pool.routes.values()]];
    const nounsOf = (route: Route): string[] => [
      ...route.slots.map(({ kind }) => kind),
      ...fieldNames(route).flatMap((name) =>
        pool.values.has(name) ? [] : (REFERENCE.exec(name)?.[1] ?? []),
      ),
    ];
    this.nouns = [...new Set(this.routes.filter(({ method }) => method !== "GET").flatMap(nounsOf))];
  }

  /** @returns the number of users */
  async run(hasLogin: boolean): Promise<number> {
    const { pool, routes } = this;
    const logins = hasLogin ? await logInUsers(this.keep) : [];
    for (const [at, login] of logins.entries())
      pool.add("user", { f: LOG_IN, key: "k1", user: at + 1 }, login);
    const userCount = Math.max(1, logins.length);
    const waiting = new Set(routes.filter((route) => this.isCreation(route)));
    // List the resource kinds that no request creates, because the seed data may contain them.
    const isNeeded = (list: Route): boolean =>
      !pool.hasKind(list.kind) &&
      ![...waiting].some(({ kind }) => kind === list.kind) &&
      routes.some((each) => each.method !== "GET" && mentions(each, list.kind));
    for (const route of routes.filter(isTopLevelRead).filter(isNeeded)) await this.addListed(route, 2);
    await this.createAll(waiting, userCount);
    const count = pool.resources.length;
    await this.addSeeds();
    if (pool.resources.length > count) await this.createAll(waiting, userCount);
    // List child collections, because creating a parent may have created a child.
    for (const route of routes)
      if (
        route.method === "GET" &&
        !route.isItem &&
        route.slots.length > 0 &&
        routes.some(({ creates }) => creates?.kind === route.kind)
      )
        await this.addListed(route, 1);
    return userCount;
  }

  /**
   * Whether the route creates a resource. A POST without an `/:id` route counts if it has a GET list or a
   * write uses its kind.
   */
  private isCreation(route: Route): boolean {
    if (route.creates !== undefined) return true;
    const hasList = this.routes.some(({ method, path }) => method === "GET" && path === route.path);
    const isUsed = (noun: string): boolean => kindsOf(noun).slice(0, 2).includes(route.kind);
    return route.method === "POST" && route.slots.length === 0 && (hasList || this.nouns.some(isUsed));
  }

  /**
   * Creates a resource with each waiting route. Tries each twice, as its body may refer to a resource created
   * later.
   */
  private async createAll(waiting: Set<Route>, userCount: number): Promise<void> {
    for (const route of [...waiting, ...waiting]) {
      const used = waiting.has(route) ? await this.create(route, 1, 0) : null;
      if (used === null) continue;
      waiting.delete(route);
      // If each user may have only one such resource, create none for the second user, so that the search
      // still can.
      if ((await this.create(route, 1, 1)) === null) await this.replace(used[0]);
      else if (userCount === 2) await this.create(route, 2, 2);
    }
  }

  /**
   * Creates a resource. @returns the existing resources that the request referred to, or null if every
   * attempt was rejected
   */
  private async create(route: Route, user: 1 | 2, seed: number): Promise<Resource[] | null> {
    const choice = { ...USUAL_CHOICE, user, owner: user, values: SETUP_VALUES + seed, amount: CAPACITY };
    for (const style of STYLES.keys()) {
      const filler = new RequestFiller(this.pool, route, { ...choice, style });
      const sent = filler.build() as TrialRequest;
      const accepted = await this.keep(sent);
      if (accepted === null) continue;
      this.pool.add(route.creates?.kind ?? route.kind, sent, accepted);
      this.responses.push([sent, accepted]);
      return filler.used;
    }
    return null;
  }

  /**
   * Creates a replacement for a used-up parent resource. If an order can have only one invoice, we still need
   * orders without one.
   */
  private async replace(spent: Resource | undefined): Promise<void> {
    const { resources } = this.pool;
    const route = this.routes.find(
      (each) => this.isCreation(each) && (each.creates?.kind ?? each.kind) === spent?.kind,
    );
    if (spent === undefined || route === undefined || spent.kind === "user") return;
    if ((await this.create(route, 1, resources.length + 3)) === null) return;
    resources.push(...resources.splice(resources.indexOf(spent), 1));
  }

  private async addListed(route: Route, count: number): Promise<void> {
    const { pool } = this;
    const sent = new RequestFiller(pool, route, USUAL_CHOICE).build() as TrialRequest;
    const accepted = await this.keep(sent);
    this.listed.add(route);
    if (accepted === null) return;
    this.responses.push([sent, accepted]);
    const ofKind = pool.resources.filter(({ kind }) => kind === route.kind);
    const known = new Set(ofKind.map((each) => String(pool.seen.get(findId(each, "id")))));
    const items = itemsIn(fieldsOf(accepted.output)["body"]).filter(isObject);
    for (const item of items.filter(({ id, _id }) => !known.has(String(id ?? _id))).slice(0, count))
      pool.add(route.kind, sent, accepted, item);
  }

  private missingNouns(): string[] {
    return this.nouns.filter((noun) => !ROLE.test(plainName(noun)) && !this.pool.hasKind(stemOf(noun)));
  }

  /**
   * Finds missing resources nested in earlier responses, such as a product's `variants` or items with a
   * `variantId`.
   */
  private addNested(): void {
    const { pool } = this;
    for (const noun of this.missingNouns()) {
      const [kind = "", last = ""] = kindsOf(noun);
      const isNamed = ([name, object]: readonly [string, Fields]): boolean =>
        [kind, last].includes(stemOf(name))
          ? isId(object["id"] ?? object["_id"])
          : Object.keys(object).some((key) => plainName(key) === `${plainName(noun)}id`);
      const found = this.responses.flatMap(([sent, accepted]) =>
        // Use a response's top-level object only for a GET, because a write's response may just echo our
        // generated values.
        objectsIn(fieldsOf(accepted.output)["body"])
          .filter((each) => isNamed(each) && (each[0] !== "" || pool.routes.get(sent.f)?.method === "GET"))
          .map(([, item]) => ({ sent, accepted, item })),
      );
      if (!pool.hasKind(last))
        for (const { sent, accepted, item } of found.slice(0, 2)) pool.add(kind, sent, accepted, item);
    }
  }

  /**
   * Searches lists for the resources that are still missing. They may be seed data that only administrators
   * can create.
   */
  private async addSeeds(): Promise<void> {
    const { pool } = this;
    this.addNested();
    const isWanted = ({ kind }: Route): boolean =>
      this.missingNouns().some((noun) => kindsOf(noun).includes(kind));
    const lists = this.routes
      .filter((each) => isTopLevelRead(each) && !this.listed.has(each))
      .toSorted((a, b) => Number(isWanted(b)) - Number(isWanted(a)));
    for (const route of lists.filter(({ kind }) => !pool.hasKind(kind)).slice(0, LISTS_MAX)) {
      if (this.missingNouns().every((noun) => kindsOf(noun).some(pool.hasKind))) return;
      const isNamed = isWanted(route);
      await this.addListed(route, 2);
      this.addNested();
      const items = pool.resources.filter(({ kind, fields }) => kind === route.kind && fields.has("id"));
      if (!isNamed && items.length > 1) pool.unnamedKinds.push(route.kind);
    }
  }
}

const isTopLevelRead = ({ method, slots }: Route): boolean => method === "GET" && slots.length === 0;

/** Whether a route refers to a resource kind, in its path or in its body's fields. */
const mentions = (route: Route, kind: string): boolean =>
  route.slots.some((slot) => slot.kind === kind) ||
  [...(route.idKinds?.values() ?? [])].includes(kind) ||
  fieldNames(route).some((name) => plainName(name).includes(kind));
