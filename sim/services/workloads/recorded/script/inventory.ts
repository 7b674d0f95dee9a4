/**
 * Makes a request file list all of a service's write routes: with a request where one is known, and otherwise
 * as a bare route.
 */
import fc from "fast-check";
import { isSeq, parseDocument } from "yaml";
import { fieldsOf, isObject, mapFields, textOf } from "../../openapi/json.ts";
import { type Route, SLOT } from "../../openapi/routes.ts";
import { schemaArbitrary } from "../../openapi/schema-arbitrary.ts";
import { sortedBy } from "../../ranking.ts";
import { labelOf } from "../http-request.ts";
import { ID_NAME } from "./offers.ts";
import { NOT_RECORDED } from "./script-file.ts";
import { MAIN_ACCOUNT, placeholderOf, placeholdersIn, type RecordedStep, uniqueName } from "./script.ts";

const NOTE =
  " The service has these writing routes too. They are counted, and not sent: record them, or add a request for each.";

/**
 * Returns the routes that no request calls. The most specific route wins, so `/notes/archive` does not call
 * `/notes/:id`.
 *
 * @param requests those that were rejected in the recording do not count
 * @param routes such as `PUT /notes/:id`. `ANY` matches every method, and a final `/*` matches the path and
 * all below it
 */
export function uncalledAmong(
  routes: readonly string[],
  requests: readonly Pick<RecordedStep, "method" | "path" | "onlyIfStored">[],
): string[] {
  const partsOf = (text: string): string[] => text.toLowerCase().split(/[ /]+/).filter(Boolean);
  const all = routes.map((route) => ({
    route,
    parts: partsOf(route.replace(/^ANY /, ": ").replace(/\/\*$/, "")),
    hasRest: route.endsWith("/*"),
  }));
  const patterns = sortedBy(all, (each) => [-each.parts.length, each.hasRest, each.route.split(":").length]);
  const called = new Set(
    requests
      .filter(({ onlyIfStored }) => onlyIfStored !== true)
      .map(({ method, path }) => {
        const words = partsOf(`${method} ${path}`);
        return patterns.find(
          ({ parts, hasRest }) =>
            (hasRest ? parts.length <= words.length : parts.length === words.length) &&
            parts.every((part, at) => part.includes(":") || part === words[at]),
        )?.route;
      }),
  );
  return [...new Set(routes)].filter((route) => !called.has(route));
}

/** Replaces the YAML's list of unrecorded routes, and leaves the rest of the text unchanged. */
export function withNotRecorded(text: string, routes: readonly string[]): string {
  const document = parseDocument(text, { stringKeys: true, schema: "failsafe" });
  const list = document.get(NOT_RECORDED);
  if ((isSeq(list) ? (list.toJSON() as string[]) : []).join() === routes.join()) return text;
  document.delete(NOT_RECORDED);
  const key = Object.assign(document.createNode(NOT_RECORDED), { spaceBefore: true, commentBefore: NOTE });
  if (routes.length > 0) document.add(document.createPair(key, routes));
  return document.toString({ lineWidth: 0 });
}

const FORMS: Readonly<Record<string, string>> = { email: "email", url: "url", uri: "url", uuid: "uuid" };

/**
 * Builds a sample value for a schema. Ids and plain strings become placeholders, which the replay looks up or
 * generates.
 */
function valueOf(given: unknown, name: string): unknown {
  const { type, properties, format, minLength, ...rest } = fieldsOf(given);
  if (isObject(properties)) return mapFields(properties, valueOf);
  if (ID_NAME.test(name) && !("const" in rest || "enum" in rest) && type !== "array")
    return `{{find.${name}}}`;
  const form =
    format === undefined
      ? `text${Number(minLength) > 0 ? `.${Number(minLength)}` : ""}`
      : FORMS[textOf(format)];
  if (type === "string" && form !== undefined && Object.keys(rest).length === 0) return `{{${form}}}`;
  const how = { values: new Map(), usesExamples: true, numbersFrom: 1, numberCount: 10 };
  return fc.sample(schemaArbitrary(given, name, how), { seed: 1, numRuns: 1 })[0];
}

/**
 * Builds requests for the routes that a recording never called, using its session headers. Creates come
 * first, deletes last.
 */
export function stepsFor(routes: readonly Route[], recorded: readonly RecordedStep[]): RecordedStep[] {
  const routeOf = ({ method, basePath, path }: Route): string =>
    `${method} ${basePath}${path.replaceAll(SLOT, ":$1")}`;
  const uncalled = new Set(uncalledAmong(routes.map(routeOf), recorded));
  const signIn = new Set(recorded.flatMap(({ name, isSignIn }) => (isSignIn ? name : [])));
  const isOfSession = (value: unknown): boolean =>
    placeholdersIn({ path: textOf(value) })
      .map(placeholderOf)
      .some(
        (each) =>
          each?.kind === "env" || each?.kind === "origin" || (each?.kind === "link" && signIn.has(each.step)),
      );
  const own = recorded.filter(({ account, isSignIn }) => account === MAIN_ACCOUNT && !isSignIn);
  const headers = Object.fromEntries(
    own.flatMap((step) => Object.entries(step.headers).filter(([, value]) => isOfSession(value))),
  );
  const taken = new Set(recorded.map(({ name }) => name));
  const rankOf = ({ method, slots }: Route): number => (method === "DELETE" ? 2 : Math.min(1, slots.length));
  return routes
    .filter((route) => uncalled.has(routeOf(route)))
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .map(({ method, basePath, path, slots, parameters, body }) => {
      const inQuery = parameters.filter((each) => each["in"] === "query");
      const request = {
        method,
        path:
          basePath.replace(/\/$/, "") +
          path.replaceAll(
            SLOT,
            (_, slot: string) =>
              `{{find.${slots.find(({ name }) => name === slot)?.kind.replaceAll(/\W/g, "-") || "id"}}}`,
          ),
        query: Object.fromEntries(
          inQuery.map(({ name, schema }) => [textOf(name), valueOf(schema, textOf(name))]),
        ),
        headers,
        ...(body !== undefined && { encoding: "json" as const, body: valueOf(body.media["schema"], "") }),
      };
      return {
        ...request,
        name: uniqueName(labelOf(request), taken),
        account: MAIN_ACCOUNT,
        isSignIn: false,
      };
    });
}
