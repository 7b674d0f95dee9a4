/**
 * Verifies the links (request values taken from earlier responses) that hold small numbers. In a new database
 * every table counts from 1, so a link to the wrong response works by coincidence. Replaying with a separate
 * id range per table reveals the right one.
 */
import type { Client } from "../../generated-workload.ts";
import { waitUntilListening } from "../../listening.ts";
import { isIdOffer, offersOf } from "../script/offers.ts";
import { linkText } from "../script/script.ts";
import { locate } from "./inputs.ts";
import { SMALL_NUMBER, typeOf, valueOf } from "./link-numbers.ts";
import type { Known, Played } from "./player.ts";
import { WatchingPlayer } from "./see-effects.ts";
import { isReady } from "./sources.ts";
import type { Content, Slot, Template } from "./template.ts";
import { type Caller, type Sent, type Service, User } from "./user.ts";

const ATTEMPTS_MAX = 24;

/**
 * A request with a small id that may have been taken from the wrong response, since several responses contain
 * that number.
 */
interface Doubt {
  /** For each of the request's fields, the other responses that had the same value in the replay. */
  readonly alternatives: ReadonlyMap<string, readonly Content[]>;
  /** Evidence that the request found its rows: the tables that it changed, or an id in its response. */
  readonly marks: readonly string[];
}

export interface DoubtfulLinks {
  readonly templates: ReadonlyMap<string, Template>;
  readonly doubts: ReadonlyMap<string, Doubt>;
}

export interface ConfirmedLinks {
  /** The corrected fields of each request that took an id from the wrong response, by request name. */
  readonly corrections: ReadonlyMap<string, readonly Slot[]>;
  /**
   * The requests that work with no candidate id, each with its last attempt, which was rejected or did not
   * find its rows.
   */
  readonly unconfirmed: ReadonlyMap<string, Sent>;
}

/**
 * Collects evidence that a request found its rows. A service may accept any id, then change nothing or return
 * an empty list.
 */
function marksOf(played: Played, player: WatchingPlayer): string[] {
  const { template, parts } = played;
  if (template.isRead) return offersOf(template.step, { body: parts.body }).some(isIdOffer) ? ["an id"] : [];
  // Name only database tables, because key and file names may contain ids. SQLite counts as a file.
  return (player.changes.get(played) ?? []).map(({ target, isInDatabase }) =>
    isInDatabase ? target : "another store",
  );
}

/**
 * Finds the ids in the first replay whose source is ambiguous. Returns null if there are none, or if nothing
 * is stored.
 */
export function doubtfulLinksOf(player: WatchingPlayer): DoubtfulLinks | null {
  const { user, changes } = player;
  const { templates } = user.service;
  const earlier: Sent[] = [...user.state.signedIn.values()];
  const doubts = new Map<string, Doubt>();
  let hasDoubtfulLink = false;
  for (const [name, template] of templates) {
    const sent = player.lastAccepted(name);
    if (sent === undefined || template.step.isSignIn || template.isRefused === true) continue;
    const alternatives = new Map<string, Content[]>();
    for (const slot of template.slots) {
      const links = equalLinks(slot, sent, earlier);
      if (links.length === 0) continue;
      const isLink = slot.content.kind === "link";
      hasDoubtfulLink ||= isLink;
      // The number may not be an id at all (seat 1), so also try it as a constant.
      const value = Number(valueOf(slot, sent));
      const constant: Content = { kind: "literal", value, as: typeOf(slot, sent), isGuess: true };
      alternatives.set(slot.key, isLink ? [...links, constant] : links);
    }
    if (alternatives.size > 0) doubts.set(name, { alternatives, marks: marksOf(sent, player) });
    earlier.push(sent);
  }
  const stores = [...changes.values()].some(({ length }) => length > 0);
  return hasDoubtfulLink && stores ? { templates: new Map(templates), doubts } : null;
}

/**
 * Returns references to other response ids that equal this field's value. Writes come first, since they
 * created the ids.
 */
function equalLinks(slot: Slot, sent: Played, earlier: readonly Sent[]): Content[] {
  const { content } = slot;
  const value = String(valueOf(slot, sent));
  if (!SMALL_NUMBER.test(value) || (content.kind !== "link" && !("value" in content))) return [];
  return earlier
    .toSorted((a, b) => Number(a.template.isRead) - Number(b.template.isRead))
    .flatMap(({ template, reply }) => offersOf(template.step, reply.parts))
    .filter((offer) => String(offer.value) === value && isIdOffer(offer))
    .filter(({ path: [part] }) => part !== "sent" && part !== "request")
    .map(({ step, path }) => ({ kind: "link" as const, step: step.name, path, as: typeOf(slot, sent) }))
    .filter((link) => content.kind !== "link" || linkText(link) !== linkText(content));
}

/**
 * Replays the requests with a separate id range per table, and corrects any request that took an id from the
 * wrong response.
 */
export async function confirmLinks(
  client: Client,
  given: Omit<Service, "templates">,
  { templates: learned, doubts }: DoubtfulLinks,
  caller: Caller,
): Promise<ConfirmedLinks> {
  const corrections = new Map<string, readonly Slot[]>();
  const unconfirmed = new Map<string, Sent>();
  const templates = new Map(learned);
  const user = new User({ ...given, templates }, client);
  const player = new WatchingPlayer(user);
  if ((await client.separateIds?.()) !== true || (await user.signIn(caller)) !== undefined)
    return { corrections, unconfirmed };
  const known: Known = new Map();

  async function works(sending: Promise<Played>, marks: readonly string[] = []): Promise<boolean> {
    const sent = await sending;
    if (sent.reply.status === 0) await waitUntilListening(client, caller.machine, given.port);
    await client.sleep(1);
    if (sent.refusal !== undefined) return false;
    known.set(sent.template.step.name, sent);
    const seen = marksOf(sent, player);
    return marks.every((mark) => seen.includes(mark));
  }

  function currentValueOf(content: Content): unknown {
    if (content.kind !== "link") return "value" in content ? content.value : undefined;
    const source = known.get(content.step);
    return source === undefined ? user.linked(content) : locate(source.parts, content)?.value;
  }

  for (const [name, template] of learned) {
    const { step, isRefused } = template;
    if (step.isSignIn || step.isSignOut === true || isRefused === true) continue;
    if (!isReady(template, known, user.service)) continue;
    const doubt = doubts.get(name);
    if ((await works(player.play(template, known, caller), doubt?.marks)) || doubt === undefined) continue;
    const status = player.log.played.at(-1)?.reply.status;
    for (const slots of combinationsOf(template.slots, doubt, currentValueOf)) {
      if (!(await works(player.play({ ...template, slots }, known, caller), doubt.marks))) continue;
      corrections.set(name, slots);
      templates.set(name, { ...template, slots });
      break;
    }
    // Do not blame the id's source if the request was rate-limited, or if it works with newly created
    // resources.
    if (corrections.has(name) || status === 429) continue;
    const anew = player.playAnew(template, caller);
    if (!(await works(anew, doubt.marks))) unconfirmed.set(name, await anew);
  }
  return { corrections, unconfirmed };
}

/**
 * Lists the combinations of alternative field values to try: first those that change one field, then two, and
 * so on.
 */
function combinationsOf(
  slots: readonly Slot[],
  { alternatives }: Doubt,
  currentValueOf: (content: Content) => unknown,
): (readonly Slot[])[] {
  const changesBySlot = slots.map((slot) => {
    const values = new Set([undefined, currentValueOf(slot.content)].map(String));
    return (alternatives.get(slot.key) ?? []).flatMap((content) => {
      const value = String(currentValueOf(content));
      return !values.has(value) && values.add(value) ? { ...slot, content } : [];
    });
  });
  const all = [{ slots, from: 0 }];
  for (const each of all) {
    if (all.length > ATTEMPTS_MAX) break;
    for (let at = each.from; at < slots.length; at++)
      for (const slot of changesBySlot[at] ?? [])
        all.push({ slots: each.slots.with(at, slot), from: at + 1 });
  }
  return all.slice(1, ATTEMPTS_MAX + 1).map((each) => each.slots);
}
