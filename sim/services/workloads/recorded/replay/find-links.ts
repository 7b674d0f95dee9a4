/**
 * Ranks the response values that could fill a request's placeholder. The replay then tests them against the
 * service.
 */
import { CSRF } from "../../login-visit.ts";
import { isGenerated, isRead } from "../http-request.ts";
import {
  fitOf,
  hasSameName,
  isCredentialName,
  isIdOffer,
  JWT,
  KEY_NAME,
  namesResource,
  type Offer,
  offersOf,
  OWN_ID,
  sharesKind,
  takesAnyKind,
  VERSION,
} from "../script/offers.ts";
import { type Link, linkText, type RecordedStep } from "../script/script.ts";
import { formLike } from "../script/stand-ins.ts";
import { locate } from "./inputs.ts";
import { recordedContent } from "./recorded-values.ts";
import type { Content, Slot } from "./template.ts";
import type { Sent } from "./user.ts";

const OPAQUE = /^(?=.*\d)[\w+/=.-]{16,}$/;
const CANDIDATES_MAX = 3;
/** The base score of a response value that belongs to the right kind of resource. */
const GOOD_FIT = 4;
const SAME_VALUE_FIT = 20;

/** The origins that the service's `Origin` header check may allow. */
export interface Origins {
  readonly configured: readonly string[];
  readonly others: readonly string[];
}

const originContent = (value: string): Content => ({ kind: "literal", value, isGuess: true });

/** Whether both strings look like ids from the same generator. */
const isShapedAlike = (a: string, b: string): boolean =>
  a.length >= 8 &&
  isGenerated(b) &&
  (/^\d+$/.test(a) ? /^\d{8,}$/.test(b) : a.length === b.length && !/[\s:]/.test(b));

export class LinkFinder {
  /** The accepted requests and the values in their responses, by request name. */
  private readonly accepted = new Map<string, { readonly sent: Sent; readonly offers: readonly Offer[] }>();
  /** Maps the N of each `{{find.N}}` placeholder to the response field that it resolved to. */
  private readonly found = new Map<string, string>();
  private readonly origins: Content[];

  /** The recorded values that a sign-up used, by account and field. */
  private readonly identities = new Map<string, Content>();

  /**
   * Tries configured origins before the machine's own. A service that compares with `Host` rejects a wrong
   * origin at once, but one that compares with its configuration may do so only after binding the session to
   * that origin.
   */
  constructor({ configured, others }: Origins) {
    this.origins = [
      ...configured.map(originContent),
      { kind: "origin" },
      ...[...others, ""].map(originContent),
    ];
  }

  /** Collects origins from an error message, which may name the expected one. */
  noteOrigins(refusal: string): void {
    for (const [origin] of refusal.matchAll(/https?:\/\/[\w.-]+(?::\d+)?(?=[/'"\s\\])/g))
      if (!this.origins.some((each) => each.kind === "literal" && each.value === origin))
        this.origins.push(originContent(origin));
  }

  /**
   * Collects the values in an accepted request's response. `recorded` holds the request's fields as
   * originally recorded.
   */
  accept(sent: Sent, recorded: readonly Slot[]): void {
    const { step, slots } = sent.template;
    this.accepted.delete(step.name);
    // Do not let later requests reuse a guessed value, or two unrelated fields named `id` would become equal.
    const guessed = new Set(
      slots.flatMap(({ content, place }) =>
        content.kind === "literal" && content.isGuess === true && place.part === "body" ? place.name : [],
      ),
    );
    const offers = offersOf(step, sent.reply.parts).filter(
      ({ path, name }) => path[0] !== "sent" || !guessed.has(name),
    );
    this.accepted.set(step.name, { sent, offers });
    for (const { key, content } of recorded) {
      const chosen = slots.find((slot) => slot.key === key)?.content as Content;
      if (content.kind === "find" && chosen.kind === "link") this.found.set(content.number, linkText(chosen));
      if (content.kind === "user" && chosen.kind === "recorded")
        this.identities.set(`${content.account ?? step.account} ${content.field}`, chosen);
      if (content.kind === "origin")
        this.origins.unshift(...this.origins.splice(this.origins.indexOf(chosen), 1));
    }
  }

  /** Returns the possible sources of a request field's value, most likely first. The list is never empty. */
  candidates(slot: Slot, step: RecordedStep): Content[] {
    const { content, place } = slot;
    if (content.kind === "origin") return [...this.origins];
    if (content.kind === "user")
      return [this.identities.get(`${content.account ?? step.account} ${content.field}`) ?? content];
    if (content.kind !== "find" && content.kind !== "link") return [content];
    const source = content.kind === "link" ? this.accepted.get(content.step)?.sent : undefined;
    const own =
      content.kind === "link" && source !== undefined && locate(source.reply.parts, content) ? [content] : [];
    const fallback = content.kind === "find" ? content.fallback : undefined;
    const ranked = [...this.accepted.values()]
      .filter(
        ({ sent }) =>
          sent.template.step.name !== step.name && (sent.template.step.isSignIn || !step.isSignIn),
      )
      // Break ties in favor of the latest response.
      .flatMap(({ offers }, at) =>
        offers.map((offer) => ({ offer, score: this.scoreOf(slot, step, offer) + at / 1000 })),
      )
      .filter(({ score }) => score >= 1)
      .sort((a, b) => b.score - a.score);
    const isSecret = CSRF.test(place.name) || isCredentialName(place.name);
    const seen = new Set<unknown>(own.map((link) => source && locate(source.reply.parts, link)?.value));
    const distinct = ranked
      .filter(({ offer }) => !seen.has(offer.value) && seen.add(offer.value))
      .slice(0, CANDIDATES_MAX);
    const linkOf = ({ offer }: { offer: Offer }): Link => ({
      kind: "link",
      step: offer.step.name,
      path: offer.path,
      as: content.as,
    });
    // Guess 1 for an id, since seed data ids start at 1.
    const guess: Content =
      isSecret || namesResource(place) || VERSION.test(place.name)
        ? { kind: "literal", value: isSecret ? "" : (fallback ?? 1), as: content.as, isGuess: true }
        : { kind: "made-up", form: "word" };
    const good = distinct.filter(({ score }) => score >= GOOD_FIT);
    const weak = distinct.filter((each) => !good.includes(each));
    // The id may come from no response at all: the client may have generated it, or it may belong to seed
    // data.
    const recorded = String(slot.recorded ?? "");
    const mayBeNew =
      content.kind === "find" &&
      !isSecret &&
      !isRead(step) &&
      /\D/.test(recorded) &&
      isGenerated(recorded) &&
      !VERSION.test(place.name);
    const fresh: Content[] =
      mayBeNew && (place.part !== "path" || step.method === "PUT")
        ? [{ kind: "made-up", form: formLike(recorded) }]
        : [];
    const isOwnId = place.part === "body" && step.method === "POST" && OWN_ID.test(place.name);
    const last = [
      ...(place.part === "path" || isOwnId ? [] : fresh),
      ...(own.length + distinct.length === 0 ? [guess] : []),
      ...recordedContent(slot),
      ...(place.part === "path" ? fresh : []),
    ];
    return [
      ...own,
      ...good.map(linkOf),
      ...(isOwnId ? fresh : []),
      ...(fallback === undefined ? [...weak.map(linkOf), ...last] : [guess, ...weak.map(linkOf)]),
    ];
  }

  /** Scores how well a response value fits a request field. A score below 1 means that it does not fit. */
  private scoreOf({ place, content, recorded = "" }: Slot, step: RecordedStep, offer: Offer): number {
    const { name, path, value } = offer;
    // Trust an earlier match for the same recorded value, unless it is a small number, which may be equal by
    // chance.
    const isUnique =
      content.kind === "find" && content.fallback === undefined && offer.step.account === step.account;
    if (isUnique && this.found.get(content.number) === linkText({ step: offer.step.name, path }))
      return SAME_VALUE_FIT;
    if (path[0] === "request") return 0;
    const isAlike = hasSameName(place, offer);
    const isOfAccount = offer.step.account === step.account;
    if (place.part !== "path" && CSRF.test(place.name)) {
      const isToken =
        CSRF.test(name) || (CSRF.test(offer.step.path) && path[0] === "body" && String(value).length > 8);
      // A page's script may give the CSRF token any name.
      const isInPage = path[0] === "embedded" || path[0] === "html";
      if (!isToken && isInPage && isOfAccount && /token|nonce/i.test(name)) return 2;
      // The `_csrf` cookie holds the secret that tokens are derived from, not a token.
      const wantsCookie = place.name.startsWith("x-xsrf") && name !== "_csrf";
      return isToken && isOfAccount && path[0] !== "sent"
        ? GOOD_FIT + Number((path[0] === "cookie") === wantsCookie)
        : 0;
    }
    if (place.part !== "path" && isCredentialName(place.name)) {
      const isToken =
        (JWT.test(String(value)) || isCredentialName(name)) && !CSRF.test(name) && path[0] !== "sent";
      const isWanted = /refresh/i.test(path.join()) === /refresh/i.test(place.name);
      const bonus =
        Number(isAlike) +
        Number(/access/i.test(path.join())) +
        Number(offer.step.isSignIn) -
        2 * Number(path[0] === "cookie");
      if (isToken) return isOfAccount || !offer.step.isSignIn ? GOOD_FIT * Number(isWanted) + 2 + bonus : 0;
      // Also accept any opaque value from the sign-in's response, since a token may have any name, such as
      // `id`.
      const isOfSignIn = isOfAccount && offer.step.isSignIn && !isRead(offer.step) && path[0] === "body";
      return isOfSignIn && OPAQUE.test(String(value)) ? 2 - path.length / 20 : 0;
    }
    const isOfKind = sharesKind(place, step, offer);
    if (place.part !== "path" && VERSION.test(place.name))
      return VERSION.test(name) && path[0] !== "sent"
        ? GOOD_FIT + Number(isAlike || (name === "etag" && place.part === "headers"))
        : 0;
    if (path[0] === "header" || path[0] === "cookie" || CSRF.test(name)) return 0;
    const isOpen = takesAnyKind(place);
    if (!(isIdOffer(offer) ? isOfKind || isOpen || isAlike : isAlike || (isOfKind && KEY_NAME.test(name))))
      return path[0] === "body" && isShapedAlike(String(recorded), String(value))
        ? 1 + Number(isIdOffer(offer)) / 2
        : 0;
    const score =
      fitOf(place, step, offer) -
      2 * Number(path[0] === "embedded") +
      Number(isAlike) +
      Number(name === "slug") -
      Number(!isOfAccount) / 2;
    if (content.kind !== "find") return score;
    const text = linkText({ step: offer.step.name, path });
    if (this.found.get(content.number) === text && (isOfKind || isOpen)) return score + GOOD_FIT;
    const isTaken = [...this.found.values()].includes(text);
    return score + 1.5 * Number(String(value) === content.fallback) - Number(isTaken) / 2;
  }
}
