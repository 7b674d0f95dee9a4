/** Turns the answer of one recorded call into a template: with links to what was sent, and with the values that the provider makes anew. */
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

export interface Surroundings {
  readonly privacy: Privacy;
  readonly atMs: number;
  /** It makes a new object, whose times equal those of others only by chance. */
  readonly isCreation: boolean;
  /** What the call has sent, and then the earlier calls whose values it may repeat. */
  readonly sources: readonly Pick<Played, "name" | "values">[];
  /** The link to an id that the provider has made for any earlier call. */
  readonly linkToMade: (text: string) => string | undefined;
  /** Whether the value belongs to this call's object, so that another gets its own. */
  readonly isOwn: (text: string) => boolean;
  readonly isSentBack: (text: string, name: string) => boolean;
}

export interface Template {
  /** For git. */
  readonly answer: ProviderResponse & Pick<Entry, "makes">;
  /** The recorded value of each in `makes`, by places that begin with `made.`. */
  readonly made: Values;
  readonly makesIds: boolean;
  /** What is private: see `withRecorded`. */
  readonly values: readonly string[];
}

/** A value for git, and the same with its recorded parts. */
type Pair = readonly [shown: unknown, recorded: unknown];

const ITEMS_MAX = 3;
const DISTINCT_LENGTH_MIN = 4;
const NEAR_S = 400 * 86_400;
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(?:Z|[+-]\d\d:?\d\d)$/;
/** A URL, a path, or the name of a resource. */
const ADDRESS = /^[^\s]*\/[^\s]*$/;

/** It has all its values in elements and attributes. */
const isPlainXml = (text: string): boolean =>
  isXml(text) &&
  text
    .replaceAll(XML_VALUE, "")
    .replaceAll(/<[^<>']*>/g, "")
    .trim() === "";

/** The form of new values. It shows only their length and alphabet, and is long enough for them to differ. */
function formOf(text: string): string {
  if (UUID.test(text)) return "uuid";
  const alphabet = /^\d+$/.test(text)
    ? "0"
    : /^[\da-f]+$/.test(text)
      ? "x"
      : /[a-z]/.test(text)
        ? /[A-Z]/.test(text)
          ? "aA0"
          : "a0"
        : "A0";
  return `like.${"".padEnd(Math.min(64, Math.max(8, text.length)), alphabet)}`;
}

/** A time close to the call is as far from the call in a run. Only the first digit of that distance is kept. */
function timeOf(value: Id, atMs: number): string | undefined {
  const [isText, fraction] = TIME.exec(String(value)) ?? [];
  const unit =
    isText === undefined
      ? Number(value) < atMs / 100
        ? ".seconds"
        : ".ms"
      : fraction === undefined
        ? ".whole"
        : "";
  const ms = isText === undefined ? Number(value) * (unit === ".ms" ? 1 : 1000) : Date.parse(isText);
  const seconds = Math.round((ms - atMs) / 60_000) * 60;
  if (!(Math.abs(seconds) < NEAR_S)) return undefined;
  const ahead = seconds === 0 ? "" : `${seconds > 0 ? "+" : ""}${sampleNumber(seconds)}`;
  return `{{now${ahead}${unit}${isText === undefined && typeof value === "string" ? "|text" : ""}}}`;
}

export function templateOf(answer: ProviderResponse, surroundings: Surroundings): Template {
  const { privacy, atMs, isCreation, sources, linkToMade, isOwn, isSentBack } = surroundings;
  const makes: Record<string, string> = {};
  const made = new Map<string, Id>();
  const values: string[] = [];
  let makesIds = false;
  /** By their texts. Routes and the usual headers are nothing that is echoed. */
  const links = new Map<string, { link: string; value: Id }[]>();
  function offer(link: string, value: Id): void {
    for (const text of new Set([
      String(value),
      /^\d+\.\d+$/.test(String(value)) ? String(Number(value)) : String(value),
    ]))
      links.set(text, [...(links.get(text) ?? []), { link, value }]);
  }
  for (const { name, values: sent } of sources)
    for (const [place, value] of sent) {
      const isOfRoute = place.startsWith("path.") && privacy.isRouteWord(String(value));
      if (
        typeof value === "boolean" ||
        value === "" ||
        isOfRoute ||
        (place.startsWith("header.") && !looksLikeId(value))
      )
        continue;
      if (isCreation && name !== "" && timeOf(value, atMs)?.search(/[+-]/) === -1) continue;
      offer(name === "" ? place : `${name}.${place}`, value);
    }

  function linkTo(value: Id, name: string): string | undefined {
    const text = String(value);
    const all = links.get(text) ?? [];
    const [own, other] = [plainName(name), ({ link }: { link: string }) => plainName(nameAt(link))];
    // Small numbers and the program's own words are equal by chance, unless the fields are named alike.
    const isCommon = isSmall(text) || text.length < 3 || privacy.stays(text);
    const isIdOfPath = ({ link }: { link: string }) => isIdName(name) && /(?:^|\.)(?:path|made)\./.test(link);
    const found =
      all.find((each) => other(each) === own) ??
      all.find((each) => !isCommon || own.includes(other(each)) || isIdOfPath(each));
    if (found === undefined)
      return isCommon ? undefined : linkToMade(text)?.concat(typeof value === "number" ? "|number" : "|text");
    return (
      found.link +
      (typeof value === typeof found.value ? "" : typeof value === "number" ? "|number" : "|text")
    );
  }

  function make(value: Id, path: readonly string[], template: string): string {
    const base =
      path
        .slice(1)
        .filter((name) => !/^\d+$/.test(name) && privacy.isName(name))
        .slice(-2)
        .map(partOf)
        .join("-") || "value";
    let label = base;
    for (let count = 2; Object.hasOwn(makes, label); count++) label = `${base}-${count}`;
    makes[label] = template;
    made.set(`made.${label}`, value);
    offer(`made.${label}`, value);
    return `made.${label}`;
  }

  /** @returns the link to it, if it is an id or a token that the provider has made for this call */
  function makeId(value: Id, path: readonly string[], name: string): string | undefined {
    const text = String(value);
    // The service may decode a JWT, and no made-up text would do.
    if (
      !/^[\w.:~+=|-]+$/.test(text) ||
      JWT.test(text) ||
      (!/^\d+$/.test(text) && privacy.stays(text)) ||
      !isOwn(text)
    )
      return undefined;
    const isId = isIdName(name) && /\d/.test(text) && value !== 0;
    if (!isId && !looksLikeId(value) && !isSentBack(text, name)) return undefined;
    makesIds = true;
    const prefix = isSecret(name, text) ? "" : privacy.prefixOf(text);
    return make(
      value,
      path,
      `${prefix}{{${formOf(text.slice(prefix.length))}${typeof value === "number" ? "|number" : ""}}}`,
    );
  }

  const linked = (link: string, value: Id, name: string): Pair => [
    privacy.isLink(link) ? `{{${link}}}` : privacy.shown(value, name),
    `{{${link}}}`,
  ];

  /** The parts of a text that repeat known values become links. In an address, an id may also appear first. */
  function ofText(text: string, path: readonly string[], name: string): Pair | undefined {
    const isAddress = ADDRESS.test(text);
    const known = new Map<string, string>();
    for (const [value, [first]] of links) {
      const isDistinct =
        value.length >= DISTINCT_LENGTH_MIN
          ? !privacy.stays(value) || /\d/.test(value)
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
      if (at % 2 === 1) return [linked(known.get(piece) as string, piece, name)];
      if (/\s/.test(text)) return [[/[\p{L}\d]/u.test(piece) ? privacy.shown(piece, "") : piece, piece]];
      // Its host and its port are no ids.
      const [host = ""] = /^\w+:\/\/[^/?#]*/.exec(piece) ?? [];
      return [host, piece.slice(host.length)].flatMap((part, isPath) =>
        part.split(isPath ? (isAddress ? /([/?&=#]+)/ : /(_+)/) : /([:/.@]+)/).map((word, isSign): Pair => {
          if (isSign % 2 === 1 || word === "") return [word, word];
          const link = isPath ? (linkToMade(word) ?? makeId(word, path, "")) : undefined;
          return link === undefined ? [privacy.shownInAddress(word), word] : linked(link, word, "");
        }),
      );
    });
    return [pairs.map(([shown]) => shown).join(""), pairs.map(([, recorded]) => recorded).join("")];
  }

  function ofValue(value: Id, path: readonly string[], name: string): Pair {
    const time = timeOf(value, atMs);
    const link =
      linkTo(value, name) ?? (time === undefined || isIdName(name) ? undefined : make(value, path, time));
    const inner = link === undefined && typeof value === "string" ? ofText(value, path, name) : undefined;
    const id = link ?? (inner === undefined ? makeId(value, path, name) : undefined);
    return inner ?? (id === undefined ? [privacy.shown(value, name), value] : linked(id, value, name));
  }

  function ofXml(text: string): Pair {
    const pairs: Pair[] = [];
    let end = 0;
    const markup = (piece: string): Pair => [piece, piece];
    for (const { 0: value, 1: tag, 2: attribute = "", index } of text.matchAll(XML_VALUE)) {
      const isOfXml = /^(?:xmlns|version$|encoding$)/.test(attribute);
      pairs.push(
        markup(text.slice(end, index)),
        isOfXml ? [value, value] : ofValue(value, ["text", tag ?? attribute], tag ?? attribute),
      );
      end = index + value.length;
    }
    pairs.push(markup(text.slice(end)));
    return [pairs.map(([shown]) => shown).join(""), pairs.map(([, recorded]) => recorded).join("")];
  }

  /** @param isPrivate whether it lies in a field that the file leaves out */
  function visit(data: unknown, path: readonly string[], isPrivate: boolean): unknown {
    if (typeof data === "string" || typeof data === "number") {
      const name = path.findLast((each) => !/^\d+$/.test(each)) ?? "";
      const [shown, recorded] =
        path.join() === "text" && isPlainXml(String(data))
          ? ofXml(String(data))
          : path.at(-1) === "content-type"
            ? [String(data).replace(/;(?! *charset).*/, ""), data]
            : ofValue(data, path, name);
      if (!isPrivate && shown !== recorded) values.push(JSON.stringify(path), JSON.stringify(recorded));
      return isPrivate ? recorded : shown;
    }
    if (!Array.isArray(data) && !isObject(data)) return data;
    // An id comes before the texts that contain it.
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
        : path.length === 0 || path[0] === "headers" || privacy.isName(key);
      const value = visit(Reflect.get(data, key), [...path, key], isPrivate || !isShown);
      if (isPrivate || isShown) fields.set(key, value);
      else values.push(`+${JSON.stringify([...path, key])}`, JSON.stringify(value));
    }
    return Array.isArray(data)
      ? [...fields.values()]
      : Object.fromEntries(keys.filter((key) => fields.has(key)).map((key) => [key, fields.get(key)]));
  }

  const { headers, ...body } = answer;
  const shownBody = visit(body, [], false) as ProviderResponse;
  const shownHeaders = headers && (visit({ headers }, [], false) as ProviderResponse);
  return {
    answer: { ...(made.size > 0 && { makes }), ...shownHeaders, ...shownBody },
    made,
    makesIds,
    values,
  };
}
