/**
 * Replaces each `$ref` in an OpenAPI description with its target. Inside an example, a `$ref` is plain data.
 * In a schema, its sibling keywords apply in addition to the target in OpenAPI 3.1, and are ignored in 3.0.
 */
import { unescape } from "node:querystring";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { WorkloadError } from "../generated-workload.ts";
import { type Fields, fieldsOf, isObject, listOf, textOf, unescapePointer } from "./json.ts";
import { isAssertion, SUBSCHEMA_MAPS, SUBSCHEMAS, SUBTYPES } from "./schema-keywords.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

export interface Description {
  /**
   * The resolved document. Recursive schemas become object cycles, and a `$ref` remains only where it was not
   * followed.
   */
  readonly document: Fields;
  readonly unfollowed: readonly string[];
  /** The keywords that were ignored because they are siblings of a `$ref` in OpenAPI 3.0. */
  readonly ignored: readonly string[];
}

export interface Files {
  /** The URL of the description's own file. */
  readonly root: string;
  /** Returns undefined if reading the file is not allowed, or if the file is optional and missing. */
  read(url: string, isOptional: boolean): unknown;
}

/**
 * Matches references with a URL scheme or a host. A single letter before the colon is a Windows drive, not a
 * scheme.
 */
export const REMOTE = /^\s*(?:[a-z][a-z\d+.-]+:|[/\\]{2})/i;

/**
 * The role of a node in the description. `schemas` is a map of schemas, `data` is a literal value, and
 * `object` is anything else.
 */
type Kind = "schema" | "schemas" | "object" | "data";

/** The location of an object: the URL of its file, and the base URL from the nearest `$id`. */
interface Place {
  readonly file: string;
  readonly base: string;
}

/**
 * A JSON Schema dynamic scope, with the outermost `$dynamicAnchor` of each name. A schema is copied once per
 * scope.
 */
interface Scope {
  readonly anchors: ReadonlyMap<string, Fields>;
  readonly copies: Readonly<Record<Exclude<Kind, "data">, Map<Fields, Fields>>>;
  readonly inner: Map<string, Scope>;
}

const scopeWith = (anchors: Scope["anchors"]): Scope => ({
  anchors,
  copies: { schema: new Map(), schemas: new Map(), object: new Map() },
  inner: new Map(),
});

const isReference = (value: unknown): value is Fields & { readonly $ref: string } =>
  typeof fieldsOf(value)["$ref"] === "string";
const isBare = (value: unknown): boolean => isReference(value) && Object.keys(value).length === 1;

function kindOf(parent: Kind, key: string, value: unknown): Kind {
  if (parent === "schemas") return "schema";
  // Resolve a `$ref` under these keywords too. The specifications forbid one there, but common tools accept
  // it.
  if (isBare(value) && /^(?:enum|required|value)$/.test(key)) return "object";
  if (parent === "schema" && SUBSCHEMAS.has(key)) return "schema";
  if (parent === "schema") return SUBSCHEMA_MAPS.has(key) || key === SUBTYPES ? "schemas" : "data";
  if (key === "schema") return "schema";
  return /^(?:components|definitions|description|example|value|x-.*)$/.test(key) ? "data" : "object";
}

/** Finds the targets of references, and reads other files as they are needed. */
class ReferenceTargets {
  /** True for OpenAPI 3.0, whose schemas follow JSON Schema draft 4. */
  readonly isOld: boolean;
  readonly places = new Map<unknown, Place>();
  readonly dynamicAnchors = new Map<string, Map<string, Fields>>();
  readonly unfollowed = new Set<string>();
  /** The reference targets by URL: files, and schemas with an `$id` or an anchor. */
  private readonly byUrl = new Map<string, unknown>();
  private readonly following = new Set<Fields>();
  private readonly files: Files;
  private readonly name: string;

  constructor(root: Fields, files: Files, name: string) {
    [this.files, this.name] = [files, name];
    this.isOld = /^3(?:\.0|$)/.test(String(root["openapi"]));
    this.addFile(files.root, root);
  }

  private register(url: string, value: unknown): void {
    if (!this.byUrl.has(url)) this.byUrl.set(url, value);
  }

  private index(value: unknown, outer: Place): void {
    if (typeof value !== "object" || value === null || this.places.has(value)) return;
    const { id, $id, $anchor, $dynamicAnchor } = value as Fields;
    const own = textOf(this.isOld ? !isReference(value) && id : $id);
    const [base, fragment] = (own !== "" && splitUrl(own, outer.base)) || [outer.base, ""];
    const place = base === outer.base ? outer : { file: outer.file, base };
    this.places.set(value, place);
    this.register(base, value);
    for (const anchor of [fragment, $anchor, $dynamicAnchor])
      if (textOf(anchor) !== "") this.register(`${base}#${textOf(anchor)}`, value);
    if (typeof $dynamicAnchor === "string")
      this.dynamicAnchors.set(
        base,
        new Map(this.dynamicAnchors.get(base)).set($dynamicAnchor, value as Fields),
      );
    for (const each of Object.values(value)) this.index(each, place);
  }

  private addFile(file: string, content: unknown): void {
    this.register(file, content);
    this.index(content, { file, base: file });
  }

  private lookUp([url, fragment]: readonly [string, string]): unknown {
    const resource = this.byUrl.get(url);
    if (!/^(?:\/|$)/.test(fragment)) return this.byUrl.get(`${this.places.get(resource)?.base}#${fragment}`);
    return fragment
      .split("/")
      .slice(1)
      .reduce((parent: unknown, step) => {
        const key = unescapePointer(step);
        const owner = Object(isReference(parent) && !(key in parent) ? this.endOf(parent) : parent) as Fields;
        return Object.hasOwn(owner, key) ? owner[key] : undefined;
      }, resource);
  }

  /**
   * Returns the reference's target, or undefined if the reference is not followed (a remote URL, for
   * example).
   */
  targetOf(holder: Fields, keyword = "$ref"): unknown {
    const reference = textOf(holder[keyword]);
    const { file, base } = this.places.get(holder) as Place;
    const [byId, byFile] = [splitUrl(reference, base), splitUrl(reference, file)];
    const known = byId && this.lookUp(byId);
    if (known !== undefined) return known;
    // Fall back to resolving against the file, because generators emit an `$id` but still mean the file's
    // `#/components`.
    if (byFile !== undefined && !this.byUrl.has(byFile[0]) && !REMOTE.test(reference)) {
      const content = this.files.read(byFile[0], !base.startsWith("file:"));
      if (content !== undefined) this.addFile(byFile[0], content);
    }
    if (byFile === undefined || !this.byUrl.has(byFile[0])) return void this.unfollowed.add(reference);
    const found = this.lookUp(byFile);
    if (found === undefined)
      throw new WorkloadError(`${this.name}: the ${keyword} "${reference}" leads to nothing`);
    return found;
  }

  /** Follows a chain of references to its end. */
  endOf(value: unknown): unknown {
    if (!isReference(value)) return value;
    if (this.following.has(value))
      throw new WorkloadError(`${this.name}: the $ref "${value.$ref}" leads back to itself`);
    this.following.add(value);
    const end = this.endOf(this.targetOf(value));
    this.following.delete(value);
    return end;
  }
}

/** @throws WorkloadError if a reference has no target or refers to itself */
export function resolveReferences(root: Fields, files: Files, name: string): Description {
  const targets = new ReferenceTargets(root, files, name);
  const { isOld, places, dynamicAnchors, unfollowed } = targets;
  const ignored = new Set<string>();
  /** A work queue, because long chains of schemas would overflow the stack if copied recursively. */
  const pending: (() => void)[] = [];

  function scopeOf(value: Fields, outer: Scope): Scope {
    const { base } = places.get(value) as Place;
    const own = [...(dynamicAnchors.get(base) ?? [])];
    if (own.every(([anchor]) => outer.anchors.has(anchor))) return outer;
    return memoized(outer.inner, base, () => scopeWith(new Map([...own, ...outer.anchors])));
  }

  function copy(value: unknown, kind: Kind, outer: Scope): unknown {
    if (kind === "data") return value;
    if (Array.isArray(value)) return value.map((each) => copy(each, kind, outer));
    if (!isObject(value)) return value;
    const scope = scopeOf(value, outer);
    // Follow only one reference at a time, because each schema in the chain may have its own keywords.
    if (isBare(value) && targets.endOf(value) !== undefined)
      return copy(targets.targetOf(value), kind, scope);
    const known = scope.copies[kind].get(value);
    if (known !== undefined) return known;
    const result = {};
    scope.copies[kind].set(value, result);
    pending.push(() => {
      const fields = kind === "schema" ? schemaFields(value, scope) : objectFields(value);
      for (const [key, field] of fields)
        Object.defineProperty(result, key, {
          value: copy(field, kindOf(kind, key, field), scope),
          enumerable: true,
          configurable: true,
        });
    });
    return result;
  }

  /**
   * Merges a reference's sibling fields with its target, as for a Path Item. The target's fields take
   * precedence.
   */
  function objectFields(value: Fields): [string, unknown][] {
    if (!isReference(value)) return Object.entries(value);
    return Object.entries({ ...value, ...fieldsOf(targets.endOf(value)) }).filter(([key]) => key !== "$ref");
  }

  /** Returns the schema's fields, with any reference converted to an entry of `allOf`. */
  function schemaFields(schema: Fields, { anchors }: Scope): [string, unknown][] {
    const fields = new Map(Object.entries(schema));
    // In OpenAPI 3.0, drop the assertions next to a `$ref`. Keep annotations such as `nullable` and
    // `readOnly`, which authors do intend.
    for (const keyword of isOld && isReference(schema) ? fields.keys() : [])
      if (keyword !== "$ref" && isAssertion(keyword) && fields.delete(keyword)) ignored.add(keyword);
    for (const keyword of ["$ref", "$dynamicRef"]) {
      const target = typeof schema[keyword] === "string" ? targets.targetOf(schema, keyword) : undefined;
      if (target === undefined) continue;
      const [, anchor = ""] = textOf(schema[keyword]).split("#");
      const isDynamic = keyword === "$dynamicRef" && fieldsOf(target)["$dynamicAnchor"] === anchor;
      fields.delete(keyword);
      fields.set("allOf", [...listOf(fields.get("allOf")), (isDynamic && anchors.get(anchor)) || target]);
    }
    if (isObject(schema["discriminator"])) fields.set(SUBTYPES, subtypesOf(schema));
    return [...fields];
  }

  /**
   * A discriminator's subtypes: its `mapping`, plus the `oneOf` or `anyOf` alternatives, or else the schemas
   * that extend this one.
   */
  function subtypesOf(schema: Fields): Fields {
    const place = places.get(schema) as Place;
    const named = fieldsOf(fieldsOf(root["components"])["schemas"]);
    function find(reference: unknown, from = place): unknown {
      if (Object.hasOwn(named, textOf(reference))) return named[textOf(reference)];
      const holder = { $ref: reference };
      places.set(holder, from);
      // Ignore a broken mapping, because mappings often go stale when a schema is renamed.
      return tryOr(() => targets.targetOf(holder), undefined);
    }
    const mapping = fieldsOf(fieldsOf(schema["discriminator"])["mapping"]);
    const mapped = Object.entries(mapping).map(([value, reference]) => [value, find(reference)] as const);
    const alternatives = [...listOf(schema["oneOf"]), ...listOf(schema["anyOf"])];
    const extendsIt = (part: unknown): boolean =>
      isReference(part) && find(part.$ref, places.get(part)) === schema;
    const others =
      alternatives.length > 0
        ? alternatives
            .filter(isReference)
            .map(({ $ref }) => [$ref.replaceAll(/.*\/|\.(?:json|ya?ml)$/g, ""), find($ref)] as const)
        : Object.entries(named).filter(([, each]) => listOf(fieldsOf(each)["allOf"]).some(extendsIt));
    const unmapped = others.filter(([, each]) => !mapped.some(([, other]) => other === each));
    const subtypes = Object.fromEntries([...mapped, ...unmapped].filter(([, each]) => isObject(each)));
    places.set(subtypes, place);
    return subtypes;
  }

  const document = fieldsOf(copy(root, "object", scopeWith(new Map())));
  for (const fill of pending) fill();
  return { document, unfollowed: [...unfollowed].sort(), ignored: [...ignored].sort() };
}

/** Splits a reference into its absolute URL and its decoded fragment. */
function splitUrl(reference: string, base: string): readonly [url: string, fragment: string] | undefined {
  const [path = "", ...rest] = reference.split("#");
  if (path !== "" && !URL.canParse(path, base)) return undefined;
  return [path === "" ? base : new URL(path, base).href, unescape(rest.join("#"))];
}
