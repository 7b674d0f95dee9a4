/**
 * Finds by experiment which resource a small number refers to, since it may equal ids in several tables, or
 * not be an id at all. The number refers to a step's resource if the next higher id is rejected before that
 * step runs again, and accepted afterwards.
 */
import { waitUntilListening } from "../../listening.ts";
import { type Offer, offersOf, OWN_ID, sharesKind } from "../script/offers.ts";
import type { Link } from "../script/script.ts";
import { type Known, type Played, Player } from "./player.ts";
import { sourcesOf } from "./sources.ts";
import { type Content, mapSlots, type Slot, type Template } from "./template.ts";
import type { Caller } from "./user.ts";

export const SMALL_NUMBER = /^[1-9]\d{0,8}$/;
const CANDIDATES_MAX = 6;
const REQUESTS_MAX = 400;
/**
 * The first logical time for these test requests. It seeds their generated values, which must differ from the
 * replay's.
 */
const OWN_TIME = 1e6;

export interface NumberLinker {
  /**
   * Checks that each accepted request takes its ids from the right response, and corrects those that matched
   * by coincidence.
   */
  correctAll(): Promise<void>;
  /**
   * Replaces a rejected request's constant ids with ids from responses. Returns the same template if no
   * constant is an id.
   */
  withLinks(template: Template): Promise<Template>;
}

/** @param templates the service's template map, which is updated in place */
export function createNumberLinker(
  replay: Player,
  templates: Map<string, Template>,
  caller: Caller,
): NumberLinker {
  const player = new Player(replay.user, { played: [], time: OWN_TIME });

  /** Returns the ids that earlier requests created, newest first. */
  function createdBefore({ step }: Template): Offer[] {
    const earlier = [...templates.values()].slice(0, [...templates.keys()].indexOf(step.name));
    return earlier
      .flatMap((each) => replay.lastAccepted(each.step.name) ?? [])
      .flatMap((each) => idOf(each) ?? [])
      .reverse();
  }

  async function linked(template: Template, candidatesOf: (slot: Slot) => Offer[]): Promise<Template> {
    let best = template;
    for (const slot of template.step.isSignIn ? [] : template.slots)
      for (const { step, path } of candidatesOf(slot).slice(0, CANDIDATES_MAX)) {
        if (player.log.played.length > REQUESTS_MAX) return best;
        const as = typeOf(slot, replay.lastAccepted(template.step.name));
        const withId = (value: number): Template =>
          withContent(best, slot, { kind: "literal", value, as, isGuess: true });
        if (!(await needs(withId, templates.get(step.name) as Template, player, caller))) continue;
        best = withContent(best, slot, { kind: "link", step: step.name, path, as });
        break;
      }
    return best;
  }

  return {
    async correctAll() {
      for (const [name, template] of templates) {
        const sent = replay.lastAccepted(template.step.name);
        if (sent === undefined) continue;
        const created = createdBefore(template);
        templates.set(name, await linked(template, (slot) => equalIds(slot, sent, created, templates)));
      }
    },
    withLinks: (template) => linked(template, (slot) => (isConstant(slot) ? createdBefore(template) : [])),
  };
}

export const valueOf = ({ content, key }: Slot, sent: Played | undefined): unknown =>
  "value" in content ? content.value : sent?.input[key];

export const typeOf = (slot: Slot, sent: Played | undefined): Link["as"] =>
  slot.content.as ?? (typeof valueOf(slot, sent) === "number" ? "number" : "text");

const isConstant = ({ content }: Slot): boolean =>
  "value" in content && SMALL_NUMBER.test(String(content.value));

/**
 * Returns the ids of created resources that equal the field's value, or none if it is already clear which one
 * the field means.
 */
function equalIds(
  slot: Slot,
  sent: Played,
  created: readonly Offer[],
  templates: ReadonlyMap<string, Template>,
): Offer[] {
  const { content, place } = slot;
  const equal = created.filter(({ value }) => String(value) === String(valueOf(slot, sent)));
  if (content.kind !== "link") return isConstant(slot) ? equal : [];
  // Doubt an id taken from the sign-in: in `/users/2/cancel-booking`, 2 may be a booking id that happens to
  // equal a user id.
  if (templates.get(content.step)?.step.isSignIn === true) return equal;
  const own = equal.find(({ step }) => step.name === content.step);
  const isClear = own === undefined || equal.length === 1 || sharesKind(place, sent.template.step, own);
  return isClear ? [] : [...new Set([own, ...equal])];
}

/** Returns the outermost id in a POST's response, if it is a small number. */
function idOf({ template: { step, isRead }, parts: { body }, refusal }: Played): Offer | undefined {
  if (isRead || step.isSignIn || step.method !== "POST" || refusal !== undefined) return undefined;
  const ids = offersOf(step, { body }).filter(({ name }) => OWN_ID.test(name));
  const [id] = ids.toSorted((a, b) => a.path.length - b.path.length);
  return SMALL_NUMBER.test(String(id?.value)) ? id : undefined;
}

const withContent = (template: Template, { key, place }: Slot, content: Content): Template =>
  mapSlots(template, (slot) => (slot.key === key ? { key, place, content } : slot));

/** Tests whether the id passed to `withId` refers to the kind of resource that `creation` creates. */
async function needs(
  withId: (id: number) => Template,
  creation: Template,
  player: Player,
  caller: Caller,
): Promise<boolean> {
  const { client, service } = player.user;
  const known: Known = new Map();
  // Create all other prerequisites first, so that only one resource is new on the second attempt.
  for (const source of sourcesOf(withId(0), service))
    if (!known.has(source.step.name))
      known.set(source.step.name, await player.playAnew(source, caller, known));
  const next = Number(idOf(await player.playAnew(creation, caller, known))?.value) + 1;
  async function isAccepted(): Promise<boolean> {
    const { refusal, reply } = await player.play(withId(next), known, caller);
    if (reply.status === 0) await waitUntilListening(client, caller.machine, service.port);
    return refusal === undefined;
  }
  if (Number.isNaN(next) || (await isAccepted())) return false;
  let second = await player.play(creation, known, caller);
  if (second.refusal !== undefined) {
    // The first create request may have used up a prerequisite, as a booking uses up a reservation, so create
    // new prerequisites.
    const fresh: Known = new Map();
    for (const source of sourcesOf(creation, service))
      fresh.set(source.step.name, await player.playAnew(source, caller, fresh));
    if (fresh.size === 0 || (await isAccepted())) return false;
    second = await player.play(creation, fresh, caller);
  }
  return Number(idOf(second)?.value) === next && isAccepted();
}
