/**
 * Collects a recording's secrets and personal data. A value that is private in one field is kept out of all
 * files meant for git.
 */
import { isCommon, isRandom, isSecret, isSecretName } from "../../../../engine/text/secret-names.ts";
import { WorkloadError } from "../../generated-workload.ts";
import { isId } from "../../openapi/json.ts";
import { valuesOf } from "./inner-values.ts";
import { scriptText } from "./script-file.ts";
import type { RecordedStep } from "./script.ts";
import type { RecordedExchange } from "./select-requests.ts";
import { EMAIL, GENERIC, PASSWORD, PHONE } from "./stand-ins.ts";

const LENGTH_MIN = 4;
/** A path segment shorter than this is never treated as private, even if it equals somebody's password. */
const SEGMENT_LENGTH_MIN = 6;
/**
 * Matches UI text and URLs, which settings and translations store under names such as `resetPassword`. These
 * are not secrets.
 */
const ABOUT_SECRETS = /\s|^\/|pass|token|secret/i;

export class PrivateValues {
  /** Private values that are common words or numbers, and so match only a whole value. */
  private readonly words = new Set<string>();
  /** Private values that also match as substrings. */
  private readonly texts: string[] = [];

  constructor(exchanges: readonly RecordedExchange[]) {
    const [found, passwords] = [new Set<string>(), new Set<string>()];
    const fieldNames = { sent: new Set<string>(), received: new Set<string>() };
    function note(name: string, text: string, isSent: boolean): void {
      if (PASSWORD.test(name)) passwords.add(text);
      const isPersonal =
        (EMAIL.test(text) && /\.[a-z]+$/i.test(text)) || (PHONE.test(name) && /\d{6}/.test(text));
      const isNamed = isSecret(name, text) && (isSecretName(name) || isRandom(text));
      const isPlausible =
        isSent || isRandom(text) || (!ABOUT_SECRETS.test(text) && (PASSWORD.test(name) || !isCommon(text)));
      if (isPersonal || (isNamed && isPlausible && (PASSWORD.test(name) || !isCommon(text)))) found.add(text);
    }
    function visit(data: unknown, name: string, isSent: boolean): void {
      if (isId(data)) return note(name, String(data), isSent);
      for (const [key, value] of typeof data === "object" ? Object.entries(data ?? {}) : []) {
        if (!Array.isArray(data)) fieldNames[isSent ? "sent" : "received"].add(key);
        visit(value, Array.isArray(data) ? name : key, isSent);
      }
    }
    for (const { request, reply } of exchanges) {
      visit([request.query, request.body], "", true);
      for (const { text, place } of valuesOf(request))
        if (place.part !== "path") note(place.name, text, true);
      const { body, header, cookie, html, location } = reply?.parts ?? {};
      visit([body, header, cookie, html, location], "", false);
    }
    for (const text of found) {
      // A value that is also a field name is not private. For a password, that must hold in both requests and
      // responses.
      const uses = Object.values(fieldNames).filter((names) => names.has(text)).length;
      const isField = uses >= (passwords.has(text) ? 2 : 1);
      const isOfProgram = GENERIC.test(text) || (isField && /^[a-z_]+$/i.test(text) && !isRandom(text));
      if (text.length < LENGTH_MIN || isOfProgram) continue;
      if (!isCommon(text)) this.texts.push(text);
      else if (!isSecretName(text)) this.words.add(text);
    }
  }

  isIn(text: string, isSegment = false): boolean {
    const isWord = this.words.has(text) && (!isSegment || text.length >= SEGMENT_LENGTH_MIN);
    return isWord || this.texts.some((each) => text.includes(each));
  }

  /**
   * Checks, as a last safeguard, that no private value is in the text to be written. @throws WorkloadError
   * without the value
   */
  requireAbsent(steps: readonly RecordedStep[]): void {
    const at = steps.findIndex(
      (step) =>
        valuesOf(step).some(({ text, place }) => this.isIn(text, place.part === "path")) ||
        this.isIn(scriptText([step]).replaceAll(/^ {0,2}#.*|\{\{like\.[^}]*/gm, "")),
    );
    if (at < 0) return;
    throw new WorkloadError(
      `request ${at + 1} of ${steps.length} (a ${steps[at]?.method}) would keep a password, token or address of the recording, so nothing is written. A password may be a part of a route or of a field's name: record with another one`,
    );
  }
}
