/**
 * Finds out which writes have an effect. An accepted write may really be a read, or may hide a failure behind
 * a redirect.
 */
import { groupBy } from "../../../../engine/kernel/collections.ts";
import { hasEffect, type SeenChange } from "../../../effects/has-effect.ts";
import type { SeenQuery } from "../../../effects/query-log.ts";
import { waitUntilListening } from "../../listening.ts";
import { isReadOnlyPost } from "../http-request.ts";
import { isIdOffer, offersOf } from "../script/offers.ts";
import { type Known, type Played, Player } from "./player.ts";
import { isDeletion, isReady, sourcesOf } from "./sources.ts";
import type { Template } from "./template.ts";
import type { Caller } from "./user.ts";
import { isListener, isMessage } from "../../sockets/methods.ts";
import { fieldsOf } from "../../openapi/json.ts";

/** How long to wait for work that continues after the response. */
const LATE_MS = 1000;
const IDLE_MS = 10_000;
/** A service is quiet once it has queried and changed nothing for `ms`. */
const QUIET = { ms: 20, msMax: 400 };
const READS_MAX = 4;

/** A `Player` that records each request's storage changes. Requests must be sent one at a time. */
export class WatchingPlayer extends Player {
  /** The storage changes seen while each request was in flight. */
  readonly changes = new Map<Played, readonly SeenChange[]>();
  readonly queries = new Map<Played, readonly SeenQuery[]>();

  override async play(...args: Parameters<Player["play"]>): Promise<Played> {
    const changes = this.user.client.watchChanges?.();
    const queries = this.user.client.watchQueries?.();
    const played = await super.play(...args);
    this.queries.set(played, queries?.() ?? []);
    this.changes.set(played, changes?.() ?? []);
    if (this.changes.get(played)?.length !== 0) await this.untilQuiet();
    return played;
  }

  /** Lets the jobs that a request has started finish, or their changes would count as the next request's. */
  private async untilQuiet(): Promise<void> {
    const { client } = this.user;
    for (let waitedMs = 0; waitedMs < QUIET.msMax; waitedMs += QUIET.ms) {
      const watches = [client.watchChanges?.(), client.watchQueries?.()];
      await client.sleep(QUIET.ms);
      if (watches.every((watch) => (watch?.() ?? []).length === 0)) return;
    }
  }
}

/**
 * Replays the steps again, pausing after each write.
 *
 * @param working the steps that succeed, in order
 * @param postedReads the steps that seem only to read. They have an effect only if another read shows it
 * @returns the names of the steps that have an effect
 */
export async function seeEffects(
  player: WatchingPlayer,
  working: readonly Template[],
  caller: Caller,
  postedReads: ReadonlySet<string>,
): Promise<Set<string>> {
  const { client, service } = player.user;
  const { watchChanges } = client;
  if (watchChanges === undefined) return new Set();
  const accepted = (): Played[] => [...player.changes.keys()].filter(({ refusal }) => refusal === undefined);
  const ofReads = accepted().flatMap((each) =>
    each.template.isRead ? [player.changes.get(each) ?? []] : [],
  );
  const changesWithin = async (ms: number): Promise<SeenChange[]> => {
    const changes = watchChanges();
    await client.sleep(ms);
    return changes();
  };
  const earlier = groupBy(accepted(), ({ template }) => template.step.name);
  await client.sleep(LATE_MS);
  const periodic = new Set((await changesWithin(IDLE_MS)).map(({ place }) => place));

  const known: Known = new Map();
  async function viewOf(read: Template): Promise<string> {
    const { reply } = await player.play(read, known, caller, "view");
    return JSON.stringify([reply.status, reply.parts.body, reply.parts.href]);
  }
  const linked = new Set(working.flatMap((each) => sourcesOf(each, service).map(({ step }) => step.name)));
  const seen = new Set<string>();
  const late = new Set(periodic);
  const hadEffect = (template: Template): boolean =>
    !postedReads.has(template.step.name) &&
    (earlier.get(template.step.name) ?? []).some((each) =>
      hasEffect(
        template.label,
        (player.changes.get(each) ?? []).filter(({ place }) => !late.has(place)),
        ofReads,
      ),
    );
  for (const [at, template] of working.entries()) {
    const { name } = template.step;
    if (!isReady(template, known, service) || (template.isRead && !linked.has(name))) continue;
    // Whether a request can show the state before and after the write. This reveals writes that change only
    // memory.
    const isView = (each: Template): boolean =>
      (each.isRead || isReadOnlyPost(each.step) || (isSocketQuery(each) && each !== template)) &&
      !isListener(each.label) &&
      isReady(each, known, service);
    const nearestFirst = [...working.slice(at + 1), ...working.slice(0, at).toReversed()];
    const reads =
      template.isRead || hadEffect(template) ? [] : nearestFirst.filter(isView).slice(0, READS_MAX);
    const views = new Map<Template, string>();
    for (const read of reads) views.set(read, await viewOf(read));
    if (reads.length > 0) await client.sleep(LATE_MS);
    for (const [read, view] of views) if (view !== (await viewOf(read))) views.delete(read);
    const sent = await player.play(template, known, caller);
    if (sent.reply.status === 0) await waitUntilListening(client, caller.machine, service.port);
    if (sent.refusal === undefined) known.set(name, sent);
    if (template.isRead) continue;
    const after = (await changesWithin(LATE_MS)).filter(({ place }) => !periodic.has(place));
    for (const { place } of after) late.add(place);
    if (sent.refusal !== undefined) continue;
    const changes = postedReads.has(name) ? [] : [...(player.changes.get(sent) ?? []), ...after];
    if (hasEffect(template.label, changes, ofReads)) seen.add(name);
    for (const [read, view] of views) {
      if (seen.has(name) || (await viewOf(read)) === view) continue;
      // The response changed. Read it again to rule out a flash message, which is shown only once.
      if ((await viewOf(read)) !== view) seen.add(name);
    }
  }
  // Also check earlier sends of each write, since an update may change data only the first time. Delayed
  // changes are skipped, as they may be another request's.
  const sentOnce = [...service.templates.values()].filter(({ isSetup }) => isSetup === true);
  for (const template of [...working, ...sentOnce])
    if (
      !template.isRead &&
      !postedReads.has(template.step.name) &&
      (hadEffect(template) || isReadBack(template, accepted()))
    )
      seen.add(template.step.name);
  return seen;
}

/**
 * Finds the routes that seem to use POST to read. Such a route queries a database, never tries to change
 * anything there that reads do not change, and returns records. It may store a copy of them, but not every
 * time. A write that finds nothing to change seldom does all that.
 *
 * @returns the names of the routes' steps
 */
export function postedReadsOf({
  queries,
  changes,
}: Pick<WatchingPlayer, "queries" | "changes">): Set<string> {
  const accepted = [...queries.keys()].filter(({ refusal }) => refusal === undefined);
  const queriesOf = (played: Played): readonly SeenQuery[] => queries.get(played) ?? [];
  const attemptsOf = (played: Played): SeenChange[] =>
    queriesOf(played).flatMap(({ written }) =>
      written.map((target) => ({ place: target, target, isInDatabase: true })),
    );
  const ofReads = accepted.filter(({ template }) => template.isRead).map(attemptsOf);
  const triesToWrite = (played: Played): boolean =>
    hasEffect(played.template.label, attemptsOf(played), ofReads);
  const onlyReads = (played: Played): boolean =>
    queriesOf(played).length > 0 &&
    !hasEffect(played.template.label, changes.get(played) ?? [], []) &&
    played.reply.status === 200 &&
    (hasList(played.parts.body) ||
      offersOf(played.template.step, { body: played.parts.body }).some(isIdOffer));
  const posted = accepted.filter(
    ({ template: { step, isRead } }) =>
      step.method === "POST" && !isRead && !step.isSignIn && step.isSignOut !== true,
  );
  return new Set(
    [...groupBy(posted, ({ template }) => template.label).values()]
      .filter((same) => same.some(onlyReads) && !same.some(triesToWrite))
      .flatMap((same) => same.map(({ template }) => template.step.name)),
  );
}

const hasList = (value: unknown): boolean =>
  Array.isArray(value) || Object.values(fieldsOf(value)).some(hasList);

/** Whether this is a socket message with no arguments that gets a reply, such as a request for a list. */
const isSocketQuery = ({ step: { method, body } }: Template): boolean =>
  isMessage(method) &&
  Object.keys(fieldsOf(body))
    .filter((name) => name !== "auth" && name !== "subscribe")
    .join() === "ack";

/**
 * Whether repeating this request returned different ids that reads then fetched, which shows that it creates
 * resources.
 */
function isReadBack(template: Template, accepted: readonly Played[]): boolean {
  const reads = accepted.filter(
    (each) => each.template.isRead && [...each.sources.keys()].at(-1) === template.step.name,
  );
  const targetOf = ({ request }: Played): string =>
    JSON.stringify([request.path, request.query, request.body]);
  return (
    !isDeletion(template) &&
    !isReadOnlyPost(template.step) &&
    [...groupBy(reads, (read) => read.template.step.name).values()].some(
      (same) => new Set(same.map(targetOf)).size > 1,
    )
  );
}
