/**
 * Decides which path segments and field names are safe to keep in a script. Either can be personal data, as
 * in `/people/marta`.
 */
import { isRandom } from "../../../../engine/text/secret-names.ts";
import { leavesOf } from "../../openapi/json.ts";
import { graphqlOf, type HttpRequest, isGenerated, type Place } from "../http-request.ts";
import { IDENTITY } from "./attribute-requests.ts";
import type { PrivateValues } from "./private-values.ts";
import type { Sources } from "./project-sources.ts";
import { EMAIL, GENERIC } from "./stand-ins.ts";
import { isOnSocket } from "../../sockets/methods.ts";

/**
 * Finds the names that may identify an account in a path: user names, and the part of an email address before
 * the `@`.
 */
export const handlesIn = (data: unknown): string[] =>
  leavesOf(data).flatMap(([name, value]) => {
    const text = String(value).toLowerCase();
    const isHandle =
      EMAIL.test(text) || (IDENTITY.test(name.replace(/^.*\[(\w+)\]$/, "$1")) && /\p{L}/u.test(text));
    const handle = text.replace(/@.*/, "");
    return isHandle && !GENERIC.test(handle) ? handle : [];
  });

export class Names {
  private readonly sources: Sources;
  private readonly privateValues: PrivateValues;
  private readonly handles: ReadonlySet<string>;

  /** @param data the recording's queries, request bodies and response bodies */
  constructor(sources: Sources, privateValues: PrivateValues, data: readonly unknown[]) {
    [this.sources, this.privateValues] = [sources, privateValues];
    this.handles = new Set(data.flatMap(handlesIn).filter((handle) => !sources.hasName(handle)));
  }

  readonly isHandle = (text: string): boolean => this.handles.has(text.toLowerCase());

  /**
   * Whether a name occurs in the project or its packages. Before the program has run, packages are unknown
   * and any name passes.
   */
  readonly isKnown = (name: string): boolean =>
    !this.isPrivate(name) && (this.sources.hasName(name) || (this.sources.packagesHaveName?.(name) ?? true));

  private isPrivate = (name: string): boolean => this.isHandle(name) || this.privateValues.isIn(name);

  isRouteWord(text: string): boolean {
    if (/^\d+$/.test(text)) return text === "0";
    // Keep segments that appear in the source code, even with digits, such as `2fa`, `1.0` or `2024-10`.
    if (this.sources.has(text) && !isRandom(text) && !this.isHandle(text)) return true;
    if (isGenerated(text) || this.isHandle(text) || (isRandom(text) && text.length > 11)) return false;
    if (/^\d\.\d$/.test(text) || this.sources.hasName(text)) return /^[\w$~.,:*-]+$/.test(text);
    const isWord = /^[A-Za-z_$~.][\w$~.,:*-]*$/.test(text);
    return this.sources.packagesHaveName?.(text) === undefined
      ? isWord
      : /^[\w$~.,:*-]+$/.test(text) && this.sources.packagesHaveName(text);
  }

  /**
   * Whether a key is safe to keep. Top-level keys are chosen by the client's author, so they need not appear
   * in the service's source. Flags must, because `epilepsy: true` or `?epilepsy` reveals data by its name
   * alone.
   *
   * @param place the location of the object that has the key
   */
  isField(key: string, { part, path }: Place, request: HttpRequest): boolean {
    if (part === "headers" || key === "$file" || /^\d{1,2}$|\$ACTION_/.test(key)) return true;
    // The top-level keys of a socket message come from the recorder, so they are safe.
    if (part === "body" && path.length === 0 && isOnSocket(request.method)) return true;
    if (this.isPrivate(key)) return false;
    if (this.sources.has(key) && /\p{L}/u.test(key)) return true;
    if (!/^\/?[\w$.[\]:-]*$/.test(key) || isGenerated(key)) return false;
    if (path.join() === "variables" && graphqlOf(request) !== undefined) return true;
    const value: unknown = Reflect.get(Object(request[part]), key);
    const isFlag =
      (part === "query" && value === "") ||
      /^(?:true|false|on)$/.test(JSON.stringify(value ?? "").replaceAll('"', ""));
    const isOutermost = path.length === 0 && !isFlag;
    // In a form key such as `note[title]`, only the nested part must be a known name.
    return this.isKnown(isOutermost ? key.replace(/^[^.[]*/, "") : key);
  }
}
