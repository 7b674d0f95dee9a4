/**
 * The resources that exist when the race search starts, with references to the responses that contained their
 * fields.
 */
import { type Accepted, referenceTo, type TrialRequest } from "../request-source.ts";
import { fieldsOf, type Id, isId, plainName, stemOf, wordsOf } from "./json.ts";
import type { Route } from "./routes.ts";
import type { Api } from "./session.ts";

export interface Resource {
  /** The id of the request whose response contained this resource. */
  readonly origin: string;
  readonly kind: string;
  readonly owner: number;
  /**
   * True if the resource was found in a list and not created by our requests, such as a team's first member.
   */
  readonly isListed: boolean;
  /**
   * The resource's fields by normalized name. Each is a reference into the response, or else the value that
   * was sent.
   */
  readonly fields: ReadonlyMap<string, Id>;
  /** The ids in the path of the request that returned this resource, by resource kind. */
  readonly parents: ReadonlyMap<string, unknown>;
}

/** The top-level fields of an operation's output that may hold an id or a version. */
const OUTER_FIELDS: Readonly<Record<string, string>> = { body: "body", location: "location", etag: "etag" };

/** Matches names that give a resource's role instead of its kind, as in `from` or `targetId`. */
export const ROLE = /^(?:from|to|source|target|destination|sender|recipient|receiver|other|parent)$/;

/** The resource kinds that a noun such as `productVariant` may mean, most likely first. */
export const kindsOf = (noun: string): string[] => [noun, ...wordsOf(noun).toReversed()].map(stemOf);

export class ResourcePool {
  readonly resources: Resource[] = [];
  /** The value that each response reference had when it was created. */
  readonly seen = new Map<unknown, Id>();
  /**
   * The kinds of seeded resources that were found in list responses, but that no request parameter is named
   * after.
   */
  readonly unnamedKinds: string[] = [];
  readonly routes: ReadonlyMap<string, Route>;
  readonly values: Api["values"];

  constructor({ routes, values }: Api) {
    this.routes = new Map(routes.map((route) => [route.name, route]));
    this.values = values;
  }

  readonly hasKind = (kind: string): boolean => this.resources.some((each) => each.kind === kind);

  /** Adds the resource in a response, or only its `item` if the response contains several. */
  add(kind: string, request: TrialRequest, { id, output }: Accepted, item?: unknown): void {
    const { path = {}, body } = fieldsOf(request.input);
    const fields = new Map<string, Id>();
    const queue = [{ value: output as unknown, names: [] as string[], isInside: item === undefined }];
    for (const { value, names, isInside } of queue) {
      for (const [name, inner] of typeof value === "object" ? Object.entries(value ?? {}) : [])
        queue.push({ value: inner, names: [...names, name], isInside: isInside || inner === item });
      const last = names.at(-1) ?? "";
      const name = names.length > 1 ? plainName(last) : OUTER_FIELDS[last];
      if (!isInside || !isId(value) || name === undefined) continue;
      // Also register the field under its parent's name, so that `refresh: { token }` can be sent as
      // `refreshToken`.
      for (const each of [name, plainName(names.slice(-2).join(""))])
        if (!fields.has(each)) fields.set(each, referenceTo(id, names));
      this.seen.set(referenceTo(id, names), value);
    }
    const route = this.routes.get(request.f);
    const sent = [
      ...Object.entries(fieldsOf(body)),
      ...(route?.isItem ? Object.entries(fieldsOf(path)) : []),
    ];
    for (const [name, value] of sent)
      if (isId(value) && !fields.has(plainName(name))) fields.set(plainName(name), value);
    const located =
      fields.get("location") ??
      (/^[\w-]+$/.test(String(this.seen.get(fields.get("body")) ?? "")) && fields.get("body"));
    if (located && !fields.has("id")) fields.set("id", located);
    const slots = route?.slots.filter((slot) => slot.kind !== kind) ?? [];
    const parents = new Map(slots.map((slot) => [slot.kind, fieldsOf(path)[slot.name]]));
    this.resources.push({
      origin: id,
      kind,
      owner: request.user ?? 1,
      isListed: item !== undefined,
      fields,
      parents,
    });
  }
}
