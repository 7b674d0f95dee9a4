/**
 * Decides which parts of recorded third-party calls may be committed to git, using the same rules as for
 * request files.
 */
import { leavesOf, type Id } from "../../workloads/openapi/json.ts";
import { LINK } from "../../workloads/recorded/providers/read-providers.ts";
import { Names } from "../../workloads/recorded/script/names.ts";
import { PrivateValues } from "../../workloads/recorded/script/private-values.ts";
import type { Sources } from "../../workloads/recorded/script/project-sources.ts";
import type { RecordedExchange } from "../../workloads/recorded/script/select-requests.ts";
import { StandIns } from "../../workloads/recorded/script/stand-ins.ts";

/**
 * An id prefix up to this long, such as `pi_` or `cus_`, shows only the kind of object and nothing personal.
 */
const PREFIX_LENGTH_MAX = 3;

export class Privacy {
  private readonly sources: Sources;
  private readonly privateValues: PrivateValues;
  private readonly names: Names;
  private readonly standIns: StandIns;

  constructor(given: Sources, exchanges: readonly RecordedExchange[], recordedMs: number) {
    const data = exchanges.map(({ request, reply }) => [request.body, reply?.parts.body]);
    // If the loaded packages are unknown, assume that no name comes from a package.
    const hasWord = (text: string): boolean => /^[\w.-]+$/.test(text) && given.packagesQuote?.(text) === true;
    this.sources = {
      ...given,
      has: (text) => given.has(text) || hasWord(text),
      packagesHaveName: given.packagesHaveName ?? (() => false),
    };
    this.privateValues = new PrivateValues(exchanges);
    this.names = new Names(this.sources, this.privateValues, data);
    const texts = leavesOf(data).map(([, value]) => String(value));
    this.standIns = new StandIns(this.sources, texts, { recordedMs, startMs: recordedMs });
  }

  /** Returns the value if it is safe to commit, or else a placeholder of the same shape. */
  shown(value: Id, name: string): Id {
    const standIn = this.standIns.of(value, { part: "body", path: [], name });
    const text = String(value);
    if (standIn === "{{password}}") return "{{token}}";
    return (
      standIn ??
      (this.isSecretIn(text) || this.names.isHandle(text) || text.includes("{{") ? "{{word}}" : value)
    );
  }

  stays = (text: string): boolean => this.shown(text, "") === text;

  shownInAddress = (word: string): string =>
    /^(?:https?|www)$/.test(word) || this.isRouteWord(word)
      ? word
      : /^\d+$/.test(word)
        ? String(this.shown(word, ""))
        : "{{word}}";

  isRouteWord = (word: string): boolean =>
    !this.privateValues.isIn(word, true) && this.names.isRouteWord(word);

  /** Whether a field name is safe to commit. */
  isName = (name: string): boolean =>
    /^[\w$@:.-]+$/.test(name) && !/\d{3}|.@/.test(name) && this.names.isKnown(name);

  /** Whether every name in a field path, such as `sent.metadata.order`, is safe to commit. */
  isPlace = (place: string): boolean =>
    place.startsWith("made.") ||
    place
      .split(".")
      .slice(1)
      .every((name) => /^\d{1,2}$/.test(name) || this.isName(name));

  isLink = (link: string): boolean => this.isPlace(LINK.exec(link.replace(/\|.*/, ""))?.[2] ?? "");

  isSecretIn = (text: string): boolean => this.privateValues.isIn(text);

  /**
   * Returns the id's type prefix, such as `cus_`, or an empty string if it has none that is safe to commit.
   */
  prefixOf(id: string): string {
    const [prefix = "", word = ""] = /^([A-Za-z]+)[_-](?=.)/.exec(id) ?? [];
    return word.length <= PREFIX_LENGTH_MAX || this.isName(word) ? prefix : "";
  }
}
