/**
 * Supports optimistic locking: like a real client, a request sends the newest version of its resource seen in
 * any response.
 */
import { type Id, isId, leavesOf, objectsIn } from "../../openapi/json.ts";
import type { HttpRequest } from "../http-request.ts";
import type { Parts } from "../response-parts.ts";
import { VERSION } from "../script/offers.ts";
import { type Input, linksOf, type Template } from "./template.ts";

/** All versions seen, newest last, keyed by field name and then by resource id or path. */
export type Versions = Map<string, Map<string, Id[]>>;

const versionLinksOf = (template: Template) =>
  linksOf(template)
    .filter(({ place }) => place.part !== "path" && VERSION.test(place.name))
    .map(({ key, content }) => ({ key, field: content.path.at(-1) as string }));

/**
 * Records the versions in a response. Keeps only the version fields that some request in `templates` uses.
 */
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
      // Different resource types share small ids, so the key for a small id includes a word from the path.
      const key = keyOf(id, path);
      const known = byResource.get(key) ?? [];
      // Add only unseen versions, so that an old version returned by a lagging replica does not count as the
      // newest.
      if (!known.includes(version)) byResource.set(key, [...known, version]);
    }
  }
}

const keyOf = (id: Id, path: string): string =>
  /^\d{1,9}$/.test(String(id))
    ? `${path.split("/").findLast((word) => /^\D+$/.test(word))} ${id}`
    : String(id);

/** @param request the request as filled from `input`, before versions are updated */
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
