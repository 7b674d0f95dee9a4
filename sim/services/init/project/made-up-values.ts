/**
 * Replaces the secret values in a git-ignored Compose file, because the machine file gets committed. Each
 * replacement keeps the length and format of the original so that programs accept it, and equal values get
 * equal replacements.
 */
import { isCommon, isRandom, isSecret, isSetting } from "../../../engine/text/secret-names.ts";
import { mapLeaves } from "../../../engine/text/secrets.ts";
import { tryJson } from "../../../engine/text/try-json.ts";
import { type Fields, fieldsOf, mapFields } from "../../workloads/openapi/json.ts";

/** Well-known API key prefixes. They are preserved because client libraries check them. */
const PREFIX = /^(?:[spr]k_(?:test|live)_|whsec_|gh[pousr]_|xox[abp]-|sk-|SG\.|AKIA|AC(?=[\da-f]{32}))/;
const URL_PARTS = /^(\w[\w+]*:\/\/)(?:([^:/@]*)(?::(.*))?@)?([^/:?]+)(.*)$/;

export class MadeUpValues {
  readonly names = new Set<string>();
  /** The text of committed files. A value that appears in it is not a secret. */
  publicText = "";
  private readonly byValue = new Map<string, string>();

  /** Replaces the secrets in a Compose service's environment, build arguments, command and entrypoint. */
  inService(service: Fields): Fields {
    const { environment, command, entrypoint, build } = service;
    const inVariables = (variables: unknown): Fields =>
      mapFields(variables, (value, name) => (typeof value === "string" ? this.inValue(name, value) : value));
    return {
      ...service,
      environment: inVariables(environment),
      build: build && { ...fieldsOf(build), args: inVariables(fieldsOf(build)["args"]) },
      command: this.inCommand(command),
      entrypoint: this.inCommand(entrypoint),
    };
  }

  private inCommand(command: unknown): unknown {
    const inText = (text: string, before = ""): string =>
      text.replaceAll(
        /(--[\w-]+ +(?!-)|[\w-]+=|)(["']?)([^\s"']+)/g,
        (whole, flag: string, quote, word: string) => {
          const name = (flag || (before.startsWith("--") ? before : "")).replace(/[ =]+$/, "");
          const isPrivate =
            isSecret(name, word) || word.includes("://") || (isRandom(word) && !/\.\w{2,3}$/.test(word));
          return isPrivate ? flag + quote + this.inValue(name || "command", word) : whole;
        },
      );
    if (typeof command === "string") return inText(command);
    return Array.isArray(command)
      ? command.map((word, at) => inText(String(word), String(command[at - 1])))
      : command;
  }

  private inValue(name: string, value: string): string {
    const [, scheme, user, password, host = "", rest = ""] = URL_PARTS.exec(value) ?? [];
    if (scheme === undefined)
      return isSetting(name, value) ? value : (this.inJson(name, value) ?? this.of(name, value));
    const isLocal = !host.includes(".") || host === "127.0.0.1" || this.publicText.includes(host);
    const part = (text: string): string =>
      isRandom(text) || !(isLocal || isCommon(text)) ? this.of(name, text) : text;
    const login =
      user === undefined
        ? ""
        : `${part(user)}${password === undefined ? "" : `:${this.of(name, password)}`}@`;
    const tail = rest.replaceAll(
      /([\w-]+=)?([^/?&]+)/g,
      (_, field: string | undefined = "", text: string) =>
        field + (isSecret(field, text) ? this.of(name, text) : part(text)),
    );
    if (!isLocal) this.names.add(name);
    return (
      scheme + login + (isLocal ? host : `${name.toLowerCase().replaceAll(/^\W+|_/g, "")}.example`) + tail
    );
  }

  private inJson(name: string, value: string): string | undefined {
    const data = value.startsWith("{") ? tryJson(value) : undefined;
    if (data === undefined) return undefined;
    return JSON.stringify(
      mapLeaves(data, (text, field) => (field === "" ? text : this.inValue(`${name}.${field}`, text))),
    );
  }

  private of(name: string, value: string): string {
    if (this.publicText.includes(value)) return value;
    this.names.add(name);
    if (!this.byValue.has(value)) this.byValue.set(value, shapedLike(value, String(this.byValue.size + 1)));
    return this.byValue.get(value) ?? "";
  }
}

/** Returns a fake secret with the length and format of `value`. `number` is embedded to make it unique. */
function shapedLike(value: string, number: string): string {
  if (/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value))
    return `00000000-0000-4000-8000-${number.padStart(12, "0")}`;
  const [prefix = ""] = PREFIX.exec(value) ?? [];
  const rest = value.slice(prefix.length);
  const padding = /=*$/.exec(rest)?.[0] ?? "";
  const filler = /^[\da-f]+$/i.test(rest) ? "0" : "madeup";
  const body = number.padStart(rest.length - padding.length, filler);
  return prefix.replace("live", "test") + body + padding;
}
