/**
 * Turns a recorded third-party response into a template, with placeholders for echoed request values and
 * freshly generated ones.
 */
import { pushTo } from "../../../engine/kernel/collections.ts";
import { isSecret } from "../../../engine/text/secret-names.ts";
import { type Id, isObject, plainName, textOf } from "../../workloads/openapi/json.ts";
import { isIdName, looksLikeId, type Played } from "../../workloads/recorded/providers/history.ts";
import type { Entry } from "../../workloads/recorded/providers/read-providers.ts";
import {
  isXml,
  nameAt,
  partOf,
  type Values,
  XML_VALUE,
} from "../../workloads/recorded/providers/sent-values.ts";
import { JWT } from "../../workloads/recorded/script/offers.ts";
import { isSmall, sampleNumber } from "../../workloads/recorded/script/samples.ts";
import { UUID } from "../../workloads/recorded/script/stand-ins.ts";
import type { Privacy } from "./privacy.ts";

export type ProviderResponse = Pick<Entry, "headers" | "json" | "form" | "text">;

export interface CallContext {
  readonly privacy: Privacy;
  readonly atMs: number;
  /**
   * Whether the call creates an object. If so, timestamps that match those of earlier calls are a
   * coincidence.
   */
  readonly isCreation: boolean;
  /** The values that the response may echo: first this call's request, then earlier calls. */
  readonly sources: readonly Pick<Played, "name" | "values">[];
  /**
   * Returns the placeholder path of an id that the provider generated in an earlier call, if `text` is one.
   */
  readonly linkToMade: (text: string) => string | undefined;
  /** Whether the value is specific to this call's object, so that each new object needs a fresh one. */
  readonly isOwn: (text: string) => boolean;
  readonly isSentBack: (text: string, name: string) => boolean;
}

export interface Template {
  /** The response template, which is safe to commit to git. */
  readonly answer: ProviderResponse & Pick<Entry, "makes">;
  /** The recorded value of each generated field in `makes`, keyed as `made.NAME`. */
  readonly made: Values;
  readonly makesIds: boolean;
  /** The private values that are kept out of git. See `withRecorded`. */
  readonly values: readonly string[];
}

/** Two forms of a value: one that is safe to commit, and one that still contains the recorded data. */
type Pair = readonly [shown: unknown, recorded: unknown];

const unchanged = (text: string): Pair => [text, text];
const joined = (pairs: readonly Pair[]): Pair =>
  [0, 1].map((side) => pairs.map((pair) => pair[side]).join("")) as [string, string];

const ITEMS_MAX = 3;
const DISTINCT_LENGTH_MIN = 4;
const NEAR_S = 400 * 86_400;
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(?:Z|[+-]\d\d:?\d\d)$/;
/** Matches a URL, a path or a resource name. */
const ADDRESS = /^[^\s]*\/[^\s]*$/;

/** Whether the text is XML whose values are all in simple elements and attributes. */
const isPlainXml = (text: string): boolean =>
  isXml(text) &&
  text
    .replaceAll(XML_VALUE, "")
    .replaceAll(/<[^<>']*>/g, "")
    .trim() === "";

/** The characters for a generated id. The first pattern that matches the recorded id decides. */
const ALPHABETS = [
  [/^\d+$/, "0"],
  [/^[\da-f]+$/, "x"],
  [/^(?=.*[a-z]).*[A-Z]/s, "aA0"],
  [/[a-z]/, "a0"],
] as const;

/**
 * Returns a pattern for generating similar ids. It reveals only length and alphabet, and is long enough to
 * avoid collisions.
 */
function formOf(text: string): string {
  if (UUID.test(text)) return "uuid";
  const [, alphabet = "A0"] = ALPHABETS.find(([pattern]) => pattern.test(text)) ?? [];
  return `like.${"".padEnd(Math.min(64, Math.max(8, text.length)), alphabet)}`;
}

/**
 * Turns a timestamp near the call into a `{{now+N}}` placeholder. The offset is rounded to one significant
 * digit.
 */
function timeOf(value: Id, atMs: number): string | undefined {
  const [isText, fraction] = TIME.exec(String(value)) ?? [];
  const numberUnit = Number(value) < atMs / 100 ? ".seconds" : ".ms";
  const textUnit = fraction === undefined ? ".whole" : "";
  const unit = isText === undefined ? numberUnit : textUnit;
  const ms = isText === undefined ? Number(value) * (unit === ".ms" ? 1 : 1000) : Date.parse(isText);
  const seconds = Math.round((ms - atMs) / 60_000) * 60;
  if (!(Math.abs(seconds) < NEAR_S)) return undefined;
  const ahead = seconds === 0 ? "" : `${seconds > 0 ? "+" : ""}${sampleNumber(seconds)}`;
  return `{{now${ahead}${unit}${isText === undefined && typeof value === "string" ? "|text" : ""}}}`;
}

export function templateOf({ headers, ...body }: ProviderResponse, context: CallContext): Template {
  const builder = new TemplateBuilder(context);
  const shownBody = builder.visit(body, [], false) as ProviderResponse;
  const shownHeaders = headers && (builder.visit({ headers }, [], false) as ProviderResponse);
  const { makes, made, makesIds, values } = builder;
  return {
    answer: { ...(made.size > 0 && { makes }), ...shownHeaders, ...shownBody },
    made,
    makesIds,
    values,
  };
}

class TemplateBuilder {
  readonly makes: Record<string, string> = {};
  readonly made = new Map<string, Id>();
  readonly values: string[] = [];
  makesIds = false;
  /**
   * Request values that the response may echo, keyed by their text. Fixed path segments and non-id headers
   * are excluded.
   */
  private readonly links = new Map<string, { link: string; value: Id }[]>();
  private readonly context: CallContext;
  private readonly privacy: Privacy;

  constructor(context: CallContext) {
    const { privacy, atMs, isCreation, sources } = context;
    this.context = context;
    this.privacy = privacy;
    for (const { name, values } of sources)
      for (const [place, value] of values) {
        if (typeof value === "boolean" || value === "") continue;
        if (place.startsWith("path.") && privacy.isRouteWord(String(value))) continue;
        if (place.startsWith("header.") && !looksLikeId(value)) continue;
        if (isCreation && name !== "" && timeOf(value, atMs)?.search(/[+-]/) === -1) continue;
        this.offer(name === "" ? place : `${name}.${place}`, value);
      }
  }

  private offer(link: string, value: Id): void {
    const text = String(value);
    for (const form of new Set([text, /^\d+\.\d+$/.test(text) ? String(Number(value)) : text]))
      pushTo(this.links, form, { link, value });
  }

  private linkTo(value: Id, name: string): string | undefined {
    const text = String(value);
    const all = this.links.get(text) ?? [];
    const [own, other] = [plainName(name), ({ link }: { link: string }) => plainName(nameAt(link))];
    // Small numbers and words from the source code often match by chance, so they are echoes only if the
    // field names match.
    const isCommon = isSmall(text) || text.length < 3 || this.privacy.stays(text);
    const isIdOfPath = ({ link }: { link: string }) => isIdName(name) && /(?:^|\.)(?:path|made)\./.test(link);
    const found =
      all.find((each) => other(each) === own) ??
      all.find((each) => !isCommon || own.includes(other(each)) || isIdOfPath(each));
    const conversion = typeof value === "number" ? "|number" : "|text";
    if (found === undefined) return isCommon ? undefined : this.context.linkToMade(text)?.concat(conversion);
    return typeof value === typeof found.value ? found.link : found.link + conversion;
  }

  private make(value: Id, path: readonly string[], template: string): string {
    const base =
      path
        .slice(1)
        .filter((name) => !/^\d+$/.test(name) && this.privacy.isName(name))
        .slice(-2)
        .map(partOf)
        .join("-") || "value";
    let label = base;
    for (let count = 2; Object.hasOwn(this.makes, label); count++) label = `${base}-${count}`;
    this.makes[label] = template;
    this.made.set(`made.${label}`, value);
    this.offer(`made.${label}`, value);
    return `made.${label}`;
  }

  /**
   * If the value is an id or token that the provider generated for this call, registers it and returns its
   * placeholder path.
   */
  private makeId(value: Id, path: readonly string[], name: string): string | undefined {
    const text = String(value);
    // Skip values that are not generated ids. That includes JWTs, since the service may fail to decode a
    // random string.
    if (
      !/^[\w.:~+=|-]+$/.test(text) ||
      JWT.test(text) ||
      (!/^\d+$/.test(text) && this.privacy.stays(text)) ||
      !this.context.isOwn(text)
    )
      return undefined;
    const isId = isIdName(name) && /\d/.test(text) && value !== 0;
    if (!isId && !looksLikeId(value) && !this.context.isSentBack(text, name)) return undefined;
    this.makesIds = true;
    const prefix = isSecret(name, text) ? "" : this.privacy.prefixOf(text);
    return this.make(
      value,
      path,
      `${prefix}{{${formOf(text.slice(prefix.length))}${typeof value === "number" ? "|number" : ""}}}`,
    );
  }

  private linked(link: string, value: Id, name: string): Pair {
    return [this.privacy.isLink(link) ? `{{${link}}}` : this.privacy.shown(value, name), `{{${link}}}`];
  }

  /** Replaces known values inside a string with placeholders. A URL or path may also introduce a new id. */
  private ofText(text: string, path: readonly string[], name: string): Pair | undefined {
    const isAddress = ADDRESS.test(text);
    const known = new Map<string, string>();
    for (const [value, [first]] of this.links) {
      const isDistinct =
        value.length >= DISTINCT_LENGTH_MIN
          ? !this.privacy.stays(value) || /\d/.test(value)
          : isAddress && /(?:^|\.)(?:path|made)\./.test(first?.link ?? "");
      for (const form of isDistinct && !/\p{Cs}/u.test(value) ? [encodeURIComponent(value), value] : [])
        if (text.includes(form))
          known.set(
            form,
            `${first?.link}${form === value && !text.includes(`=${form}`) ? "" : form === encodeURIComponent(value) ? "|encoded" : ""}`,
          );
    }
    if (known.size === 0 && !isAddress) return undefined;
    const forms = [...known.keys()]
      .sort((a, b) => b.length - a.length)
      .map((form) => form.replaceAll(/\W/g, "\\$&"));
    const pieces =
      known.size === 0
        ? [text]
        : text.split(new RegExp(`(?<![A-Za-z\\d])(${forms.join("|")})(?![A-Za-z\\d])`));
    if (pieces.length === 1 && !isAddress) return undefined;
    const pairs = pieces.flatMap((piece, at): Pair[] => {
      if (at % 2 === 1) return [this.linked(known.get(piece) as string, piece, name)];
      if (/\s/.test(text)) return [[/[\p{L}\d]/u.test(piece) ? this.privacy.shown(piece, "") : piece, piece]];
      // Split off the URL's host and port, so that they are not mistaken for ids.
      const [host = ""] = /^\w+:\/\/[^/?#]*/.exec(piece) ?? [];
      return [host, piece.slice(host.length)].flatMap((part, isPath) =>
        part.split(isPath ? (isAddress ? /([/?&=#]+)/ : /(_+)/) : /([:/.@]+)/).map((word, isSign): Pair => {
          if (isSign % 2 === 1 || word === "") return [word, word];
          const link = isPath ? (this.context.linkToMade(word) ?? this.makeId(word, path, "")) : undefined;
          return link === undefined ? [this.privacy.shownInAddress(word), word] : this.linked(link, word, "");
        }),
      );
    });
    return joined(pairs);
  }

  private ofValue(value: Id, path: readonly string[], name: string): Pair {
    const time = timeOf(value, this.context.atMs);
    const link =
      this.linkTo(value, name) ??
      (time === undefined || isIdName(name) ? undefined : this.make(value, path, time));
    const inner =
      link === undefined && typeof value === "string" ? this.ofText(value, path, name) : undefined;
    const id = link ?? (inner === undefined ? this.makeId(value, path, name) : undefined);
    return (
      inner ?? (id === undefined ? [this.privacy.shown(value, name), value] : this.linked(id, value, name))
    );
  }

  private ofXml(text: string): Pair {
    const pairs: Pair[] = [];
    let end = 0;

    for (const { 0: value, 1: tag, 2: attribute = "", index } of text.matchAll(XML_VALUE)) {
      const isOfXml = /^(?:xmlns|version$|encoding$)/.test(attribute);
      pairs.push(
        unchanged(text.slice(end, index)),
        isOfXml ? [value, value] : this.ofValue(value, ["text", tag ?? attribute], tag ?? attribute),
      );
      end = index + value.length;
    }
    pairs.push(unchanged(text.slice(end)));
    return joined(pairs);
  }

  /** Returns `data` with placeholders. `isPrivate` is true inside a field that the committed file omits. */
  visit(data: unknown, path: readonly string[], isPrivate: boolean): unknown {
    if (typeof data === "string" || typeof data === "number") {
      const name = path.findLast((each) => !/^\d+$/.test(each)) ?? "";
      const [shown, recorded] =
        path.join() === "text" && isPlainXml(String(data))
          ? this.ofXml(String(data))
          : path.at(-1) === "content-type"
            ? [String(data).replace(/;(?! *charset).*/, ""), data]
            : this.ofValue(data, path, name);
      if (!isPrivate && shown !== recorded) this.values.push(JSON.stringify(path), JSON.stringify(recorded));
      return isPrivate ? recorded : shown;
    }
    if (!Array.isArray(data) && !isObject(data)) return data;
    // Visit short values first, so that an id is registered before the strings that contain it.
    const weight = (value: unknown): number =>
      typeof value === "object"
        ? 1000
        : Math.min(999, textOf(value).length) + (ADDRESS.test(textOf(value)) ? 1000 : 0);
    const keys = Object.keys(data);
    const fields = new Map<string, unknown>();
    for (const key of Array.isArray(data)
      ? keys
      : keys.toSorted((a, b) => weight(data[a]) - weight(data[b]))) {
      const isShown = Array.isArray(data)
        ? Number(key) < ITEMS_MAX
        : path.length === 0 || path[0] === "headers" || this.privacy.isName(key);
      const value = this.visit(Reflect.get(data, key), [...path, key], isPrivate || !isShown);
      if (isPrivate || isShown) fields.set(key, value);
      else this.values.push(`+${JSON.stringify([...path, key])}`, JSON.stringify(value));
    }
    return Array.isArray(data)
      ? [...fields.values()]
      : Object.fromEntries(keys.filter((key) => fields.has(key)).map((key) => [key, fields.get(key)]));
  }
}
