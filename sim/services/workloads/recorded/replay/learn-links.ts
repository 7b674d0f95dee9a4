/**
 * Replays a script in order, and repairs the links between requests that fail on a new database. This uses
 * trial and error, so it must run only in the simulator.
 */
import { isDeepStrictEqual } from "node:util";
import { waitUntilListening } from "../../listening.ts";
import { CSRF } from "../../login-visit.ts";
import { sortedBy } from "../../ranking.ts";
import { pendingTokensOf } from "../response-parts.ts";
import { isCredentialName } from "../script/offers.ts";
import { type RecordedStep, VISITOR } from "../script/script.ts";
import type { LinkFinder } from "./find-links.ts";
import type { NumberLinker } from "./link-numbers.ts";
import type { Known, Played, Player } from "./player.ts";
import { hasRecorded, withNamedValues, withOtherValues, withUnlinkedValues } from "./recorded-values.ts";
import { isDeletion, sourcesOf } from "./sources.ts";
import {
  ADDED_TOKEN,
  type Content,
  hasKeys,
  isSource,
  linksOf,
  mapSlots,
  type Slot,
  type Template,
  templateOf,
} from "./template.ts";
import { type Caller, isUnauthorized, type Sent } from "./user.ts";

const LINK_ATTEMPTS_MAX = 12;
/**
 * Retry delays by status. The replay is faster than a person, so it can hit rate limits or a service that is
 * still starting.
 */
const PAUSES_MS: Readonly<Record<number, number>> = { 429: 60_000, 503: 5000 };
const PAUSES_MAX = 4;

export interface Learning {
  readonly player: Player;
  readonly finder: LinkFinder;
  readonly numbers: NumberLinker;
  /** The request templates by name. `learnLinks` adds each request here as it replays it. */
  readonly templates: Map<string, Template>;
  readonly caller: Caller;
}

/**
 * Replays the requests in order, and returns the response to each that failed. Failed sign-in requests are
 * dropped.
 */
export async function learnLinks(
  steps: readonly RecordedStep[],
  learning: Learning,
): Promise<Map<RecordedStep, Sent>> {
  const { player, finder, templates, caller } = learning;
  const { user } = player;
  const known: Known = new Map();
  const refused = new Map<RecordedStep, Sent>();
  /**
   * The accounts that need a bearer token added, because Chrome omits `Authorization` from exported HAR
   * files.
   */
  const needBearer = new Set<string>();
  const history: Sent[] = [];
  let pauseCount = 0;

  async function learn(step: RecordedStep): Promise<void> {
    const rejections: Sent[] = [];
    const attempts = attemptsOf(
      step,
      learning,
      needBearer.has(step.account),
      () => rejections.at(-1) as Sent,
    );
    for await (const { template, recorded, isAnew } of attempts) {
      templates.delete(step.name);
      templates.set(step.name, template);
      user.catchUp(template, history);
      function send(): Promise<Sent> {
        if (step.isSignIn) return user.sendToSignIn(template, caller);
        return isAnew ? player.playAnew(template, caller) : player.play(template, known, caller);
      }
      let sent = await send();
      const pauseMs = PAUSES_MS[sent.reply.status];
      if (pauseMs !== undefined && pauseCount++ < PAUSES_MAX) {
        await user.client.sleep(pauseMs);
        sent = await send();
      }
      // A rejection with a token means that the login has a second step, such as a one-time code.
      if (step.isSignIn && sent.refusal !== undefined && pendingTokensOf(sent.reply).length > 0) {
        const expecting = { ...template, step: { ...template.step, status: sent.reply.status } };
        templates.set(step.name, expecting);
        sent = await user.sendToSignIn(expecting, caller);
      }
      history.push(sent);
      if (sent.reply.status === 0) await waitUntilListening(user.client, caller.machine, user.service.port);
      await user.client.sleep(1);
      if (sent.refusal === undefined) {
        if (recorded.step !== step) needBearer.add(step.account);
        if (!step.isSignIn) known.set(step.name, sent as Played);
        finder.accept(sent, recorded.slots);
        return void refused.delete(step);
      }
      rejections.push(sent);
      if (sent.reply.status === 429) break;
    }
    const informative = (rejections.find(
      (each) => !isRejected(each) && !hasRecorded(each.template) && !isAboutOrigin(each),
    ) ?? rejections[0]) as Sent;
    refused.set(step, informative);
    if (step.isSignIn) templates.delete(step.name);
    else templates.set(step.name, { ...informative.template, isRefused: true });
  }

  for (const step of steps) await learn(step);
  // Retry rejected requests and those with more links available now, since a later request may have created
  // their resource.
  const links = (template: Template | undefined): number =>
    template === undefined ? 0 : linksOf(template).length;
  const again = steps.filter((step) => {
    const [now, better] = [templates.get(step.name), bestOf(finder, templateOf(step))];
    return !step.isSignIn && !isSource(step, templates) && (refused.has(step) || links(better) > links(now));
  });
  for (const step of sortedBy(again, (each) => [isDeletion(templateOf(each))])) {
    const worked = refused.has(step) ? undefined : templates.get(step.name);
    await learn(step);
    if (worked !== undefined && refused.delete(step)) templates.set(step.name, worked);
  }
  return refused;
}

/**
 * Yields variants of a request, most likely first. `last` returns the rejection of the variant that was
 * yielded last.
 */
async function* attemptsOf(
  step: RecordedStep,
  { player, finder, numbers }: Learning,
  needsBearer: boolean,
  last: () => Sent,
): AsyncGenerator<{ template: Template; recorded: Template; isAnew?: boolean }> {
  const mayAddBearer = step.account !== VISITOR && !("authorization" in step.headers);
  const withBearer = templateOf({
    ...step,
    headers: { ...step.headers, authorization: `Bearer {{find.${ADDED_TOKEN}}}` },
  });
  let recorded = mayAddBearer && needsBearer ? withBearer : templateOf(step);
  let best = bestOf(finder, recorded);
  yield { template: best, recorded };
  if (
    mayAddBearer &&
    recorded !== withBearer &&
    isRejected(last()) &&
    linksOf(bestOf(finder, withBearer)).length > linksOf(best).length
  ) {
    yield { template: bestOf(finder, withBearer), recorded: withBearer };
    if (!isRejected(last())) [recorded, best] = [withBearer, bestOf(finder, withBearer)];
  }
  const first = last();
  let informative = first;
  for (const template of withOtherOrigins(finder, best, recorded, first)) {
    yield { template, recorded };
    // If the request now fails body validation instead, the service has accepted this origin.
    if (isInvalid(last()) && !isInvalid(first)) {
      [best, informative] = [template, last()];
      break;
    }
  }
  const wasRejected = isRejected(informative);
  let latest = informative;
  if (!wasRejected)
    for (const template of withNamedValues(best, () => latest)) {
      yield { template, recorded };
      latest = last();
    }
  // Retry with a new resource, since the old one may have been deleted or changed state.
  if (!wasRejected && sourcesOf(best, player.user.service).length > 0)
    yield { template: best, recorded, isAnew: true };
  if (!wasRejected && hasKeys(best)) yield { template: { ...best, variesKeys: true }, recorded };
  const slots = recorded.slots
    .filter(({ content }) => content.kind === "link" || content.kind === "find")
    .filter((slot) => wasRejected || informative.reply.status >= 500 || !isAboutAccess(slot))
    .toSorted((a, b) => Number(isAboutAccess(b)) - Number(isAboutAccess(a)));
  let count = 0;
  for (const template of withOtherLinks(finder, best, recorded, slots)) {
    if (count++ === LINK_ATTEMPTS_MAX) break;
    yield { template, recorded };
  }
  // A 401 is usually about the session, so try only one variant of the request. Many failed attempts may lock
  // the account.
  const others = withOtherValues(best);
  for (const template of step.isSignIn || !isUnauthorized(informative) ? others : others.slice(-1))
    yield { template, recorded };
  // Try the recorded values, which may refer to something that no response contains, such as a row of seed
  // data.
  for (const template of withUnlinkedValues(best, recorded)) yield { template, recorded };
  const linked = wasRejected ? best : await numbers.withLinks(best);
  if (linked !== best) yield { template: linked, recorded, isAnew: true };
}

/**
 * Returns variants of a request with other URL origins (scheme, host and port). Each variant uses one origin
 * in every field.
 */
function withOtherOrigins(finder: LinkFinder, best: Template, recorded: Template, refused: Sent): Template[] {
  const isOrigin = (at: number): boolean => recorded.slots[at]?.content.kind === "origin";
  const first = best.slots.findIndex((_, at) => isOrigin(at));
  if (first < 0) return [];
  for (const { content, recorded: origin } of recorded.slots)
    if (content.kind === "origin" && origin !== undefined) finder.noteOrigins(`${origin}/`);
  if (isAboutOrigin(refused)) finder.noteOrigins(refused.refusal ?? "");
  // Whether the origin likely caused the rejection. If not, try only the machine's own origin, which matches
  // the `Host` header.
  const isLikely = isAboutOrigin(refused) || [403, 419].includes(refused.reply.status);
  return finder
    .candidates(recorded.slots[first] as Slot, best.step)
    .slice(1)
    .filter(({ kind }) => isLikely || kind === "origin")
    .map((content) => mapSlots(best, (slot, at) => (isOrigin(at) ? { ...slot, content } : slot)));
}

/**
 * Yields variants that take ids from other responses. The first replaces all recorded ids, which a new
 * database may lack.
 */
function* withOtherLinks(
  finder: LinkFinder,
  best: Template,
  recorded: Template,
  slots: readonly Slot[],
): Generator<Template> {
  const linked = bestOf(finder, recorded, true);
  for (const base of isDeepStrictEqual(linked, best) ? [best] : [linked, best]) {
    if (base !== best) yield base;
    for (const slot of slots) {
      const tried = base.slots.find(({ key }) => key === slot.key)?.content;
      for (const content of finder.candidates(slot, best.step))
        if (!isDeepStrictEqual(content, tried)) yield withContent(base, slot, content);
    }
  }
}

/** @param prefersLinks prefer even an uncertain value from an earlier response to the recorded id */
function bestOf(finder: LinkFinder, template: Template, prefersLinks = false): Template {
  const taken = new Map<string, string>();
  return mapSlots(template, (slot) => {
    const all = finder.candidates(slot, template.step);
    if (prefersLinks) all.sort((a, b) => Number(b.kind === "link") - Number(a.kind === "link"));
    const { content } = slot;
    // Two different ids in one request, as in a transfer, must refer to different resources.
    const isFree = (each: Content): boolean =>
      content.kind !== "find" || (taken.get(JSON.stringify(each)) ?? content.number) === content.number;
    const chosen = (all.find(isFree) ?? all[0]) as Content;
    if (content.kind === "find" && chosen.kind === "link") taken.set(JSON.stringify(chosen), content.number);
    return { ...slot, content: chosen };
  });
}

const isRejected = (sent: Sent): boolean => isUnauthorized(sent) || [403, 419].includes(sent.reply.status);
const isAboutOrigin = ({ refusal = "" }: Sent): boolean =>
  /origin(?!al)|referr?er|\bcors\b|cross.site/i.test(refusal);
const isInvalid = (sent: Sent): boolean => [400, 422].includes(sent.reply.status) && !isAboutOrigin(sent);
const isAboutAccess = ({ place }: Slot): boolean => CSRF.test(place.name) || isCredentialName(place.name);

/**
 * Sets a field's source. If another field already has that source, the two swap, as two accounts in a
 * transfer may need to.
 */
function withContent(template: Template, { key }: Slot, content: Content): Template {
  const former = template.slots.find((slot) => slot.key === key)?.content as Content;
  return mapSlots(template, (slot) => {
    if (slot.key === key) return { ...slot, content };
    const isTaken = content.kind === "link" && isDeepStrictEqual(slot.content, content);
    return { ...slot, content: isTaken ? former : slot.content };
  });
}
