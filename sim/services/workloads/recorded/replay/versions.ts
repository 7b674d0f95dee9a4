/** Optimistic locking: a request names the newest version of its resource that any response has shown, as a client would. */
import { type Id, isId, leavesOf, objectsIn } from "../../openapi/json.ts";
import type { HttpRequest } from "../http-request.ts";
import type { Parts } from "../response-parts.ts";
import { VERSION } from "../script/offers.ts";
import { type Input, linksOf, type Template } from "./template.ts";

/** By the name of the field, and then by the id of the resource or its path: all versions, the newest last. */
export type Versions = Map<string, Map<string, Id[]>>;

const versionLinksOf = (template: Template) =>
  linksOf(template)
    .filter(({ place }) => place.part !== "path" && VERSION.test(place.name))
    .map(({ key, content }) => ({ key, field: content.path.at(-1) as string }));

/** @param templates all of the service. Only the fields that they link to are kept */
export function noteVersions(
  versions: Versions,
  templates: Iterable<Template>,
  { path }: HttpRequest,
  { body, header = {}, location = {} }: Parts,
): void {
  for (const field of new Set([...templates].flatMap(versionLinksOf).map((each) => each.field))) {
    const byResource = versions.get(field) ?? new Map<string, Id[]>();
    versions.set(field, byResource);
    const objects = objectsIn(body).map(([, object]) => object);
    const shown = [
      ...objects.map((each) => [each["id"] ?? each["_id"] ?? each["uuid"], each[field]]),
      [
        objects[0]?.["id"] ?? Object.values(location).at(-1) ?? path.split("/").findLast(Boolean),
        header[field],
      ],
    ];
    for (const [id, version] of shown) {
      if (!isId(id) || !isId(version)) continue;
      // Small ids repeat among kinds, so those count only with the path that they were seen under.
      const key = keyOf(id, path);
      const known = byResource.get(key) ?? [];
      // A replica may show an old one again.
      if (!known.includes(version)) byResource.set(key, [...known, version]);
    }
  }
}

const keyOf = (id: Id, path: string): string =>
  /^\d{1,9}$/.test(String(id))
    ? `${path.split("/").findLast((word) => /^\D+$/.test(word))} ${id}`
    : String(id);

/** @param request as it would be without this */
export function withNewestVersions(
  versions: Versions,
  template: Template,
  input: Input,
  request: HttpRequest,
): Input {
  const newest = versionLinksOf(template).flatMap(({ key, field }): [string, Id][] => {
    const ids = [...request.path.split("/").toReversed(), ...leavesOf(request.body).map(([, id]) => id)];
    const history = ids
      .map((id) => versions.get(field)?.get(keyOf(id, request.path)))
      .find((each) => each?.includes(input[key] as Id));
    return history === undefined ? [] : [[key, history.at(-1) as Id]];
  });
  return newest.length === 0 ? input : { ...input, ...Object.fromEntries(newest) };
}
