/** Replays a recording without faults. Only behavior that holds in this baseline is required after faults. */
import { failedNamesIn, measureDurability, waitForExpiry } from "../../baseline.ts";
import type { Client } from "../../generated-workload.ts";
import { waitUntilListening } from "../../listening.ts";
import type { ReadResult } from "../../read-back.ts";
import { isReadOnlyPost } from "../http-request.ts";
import { nounsOf } from "../script/offers.ts";
import { isMeantToFail, type RecordedStep, VISITOR } from "../script/script.ts";
import { formOf } from "../script/repeats.ts";
import { type ConfirmedLinks, type DoubtfulLinks, doubtfulLinksOf } from "./confirm-links.ts";
import { type Behaviours, behavioursOf } from "./faithful-values.ts";
import { LinkFinder, type Origins } from "./find-links.ts";
import { type Learning, learnLinks } from "./learn-links.ts";
import { createNumberLinker } from "./link-numbers.ts";
import { type Known, type Played, type Player } from "./player.ts";
import { expectedResource, playAbout, readerOf } from "./resource-reads.ts";
import { withFewerRecorded } from "./recorded-values.ts";
import { postedReadsOf, seeEffects, WatchingPlayer } from "./see-effects.ts";
import { findSetupWrites } from "./setup-writes.ts";
import { isDeletion, isReady, linksTo, sourcesOf } from "./sources.ts";
import { hasKeys, type Template } from "./template.ts";
import { type Caller, isFailure, isUnauthorized, type Sent, type Service, User } from "./user.ts";

export interface ReplayBaseline {
  /**
   * The service and its request templates, corrected so that each takes its ids from the right earlier
   * responses.
   */
  readonly service: Service;
  readonly refused: ReadonlyMap<RecordedStep, Sent>;
  readonly behaviours: Behaviours;
  /** The names of the recorded requests that succeeded and have not failed since. */
  readonly healthy: ReadonlySet<string>;
  /** The names of the GraphQL fields that had an internal error. */
  readonly failedFields: ReadonlySet<string>;
  /**
   * For each recorded request that creates a resource, the result of reading that resource later in a new
   * session.
   */
  readonly durable: ReadonlyMap<string, ReadResult>;
  /** The recorded requests that delete a resource, as confirmed by reading it afterwards. */
  readonly deleting: ReadonlySet<string>;
  /** The writes that were seen to have an effect. */
  readonly effective: ReadonlySet<string>;
  /** The POST requests that were seen only to read. */
  readonly postedReads: ReadonlySet<string>;
  /**
   * The labels of requests that got no response. Of consecutive ones, as during a restart, only the first is
   * listed.
   */
  readonly unanswered: readonly string[];
  readonly doubtfulLinks: DoubtfulLinks | null;
  /**
   * The recorded requests that fail when each table has its own id range, so their ids may have matched only
   * by chance.
   */
  readonly unconfirmed?: ConfirmedLinks["unconfirmed"];
  /** The error from signing in a second time, if that failed. */
  readonly secondSignIn: string | undefined;
}

const TIMEOUT_MS = 10_000;
const NEEDS_MAX = 4;
const READS_MAX = 3;

export const callerOf = (client: Client, { machines }: Pick<Service, "machines">): Caller => ({
  id: "baseline",
  machine: machines[0],
  signal: () => client.timeout(TIMEOUT_MS),
});

/** Signs in and replays each recorded request once, in order. */
export async function replayOnce(
  client: Client,
  steps: readonly RecordedStep[],
  given: Omit<Service, "templates">,
  origins: Origins,
) {
  const templates = new Map<string, Template>();
  const service = { ...given, templates };
  const user = new User(service, client);
  const player = new WatchingPlayer(user);
  const caller = callerOf(client, service);
  await user.callLogin(caller);
  const numbers = createNumberLinker(player, templates, caller);
  const learning = { player, numbers, finder: new LinkFinder(origins), templates, caller };
  const beforeSignOut = steps.filter(({ isSignOut }) => isSignOut !== true);
  const refused = await learnLinks(beforeSignOut, learning);
  return { service, learning, refused, behaviours: behavioursOf(player.changes) };
}

/** Continues a first replay, to learn how its requests can be repeated and what they store. */
export async function measureBaseline(
  client: Client,
  steps: readonly RecordedStep[],
  { service, learning, refused, behaviours }: Awaited<ReturnType<typeof replayOnce>>,
  confirmed?: ConfirmedLinks,
): Promise<ReplayBaseline> {
  const { player, numbers, templates, caller } = learning;
  const { user } = player;
  const setupWrites = findSetupWrites(player);
  for (const each of setupWrites) templates.set(each.step.name, { ...each, setupWrite: "once" });
  // Leave out requests that were rejected, because repeating them may lock the account.
  const working = (): Template[] =>
    [...templates.values()].filter(
      ({ step, isRefused }) =>
        !step.isSignIn && step.isSignOut !== true && step.onlyIfStored !== true && isRefused !== true,
    );
  const signOut = await findSignOut(working(), learning);
  if (signOut !== undefined)
    templates.set(signOut.step.name, { ...signOut, step: { ...signOut.step, isSignOut: true } });
  await numbers.correctAll();
  for (const [name, template] of templates) {
    const slots = confirmed?.corrections.get(name);
    if (slots !== undefined) templates.set(name, { ...template, slots });
  }
  const doubtfulLinks = doubtfulLinksOf(player);

  const witnesses: Played[] = [];
  const usedUp: string[] = [];
  let hasRepeated = false;
  for (const template of working()) {
    if (template.isRead ? linksTo(template, service).length === 0 : isDeletion(template)) continue;
    const { learned, witness, isUnique } = await learnToRepeat(template, working(), learning);
    templates.set(template.step.name, learned);
    if (isUnique === true && isUsedUp(template, player)) usedUp.push(template.step.name);
    if (
      isUnique === true &&
      !hasRepeated &&
      template.step.account !== VISITOR &&
      leavesOtherWrite(template, working(), service)
    )
      moveToSetup(learned, templates, player);
    else hasRepeated ||= !template.isRead && !isReadOnlyPost(template.step);
    if (witness !== undefined && readerOf(learned, service) !== undefined) witnesses.push(witness);
    await waitUntilListening(client, caller.machine, service.port);
  }

  const healthy = new Set(working().map(({ step }) => step.name));
  const known: Known = new Map();
  for (const template of working()) {
    const sent = isReady(template, known, service) ? await player.play(template, known, caller) : undefined;
    if (sent === undefined || isFailure(sent)) healthy.delete(template.step.name);
    else if (sent.refusal === undefined) known.set(template.step.name, sent);
    if (sent?.reply.status === 0) await waitUntilListening(client, caller.machine, service.port);
  }

  const deletions: { creation: Played; deletion: Played }[] = [];
  for (const template of working().filter(isDeletion)) {
    const creation = sourcesOf(template, service).findLast(({ isRead }) => !isRead);
    if (creation === undefined || readerOf(creation, service) === undefined) continue;
    const resource = await player.playAnew(creation, caller);
    if (resource.refusal !== undefined) continue;
    const deletion = await playAbout(player, template, resource, caller);
    if (deletion.refusal === undefined) deletions.push({ creation: resource, deletion });
  }

  const reader = { client, machine: caller.machine, timeoutMs: TIMEOUT_MS, isSequential: true };
  await waitForExpiry(reader, service.port, witnesses.length > 0);
  const second = user.canLogIn ? await user.signIn(caller) : undefined;
  const expected = [...witnesses.map((creation) => ({ creation })), ...deletions];
  const { created, deleted } = await measureDurability(
    reader,
    expected.map((each) => expectedResource(player, caller, { ...each, mustBeShown: false })),
    ({ creation, deletion }) => (deletion ?? creation).template.step.name,
  );
  const durable = new Map([...created.writes].map(([name, { result }]) => [name, result]));
  // Check a deletion later only if a read shows the resource while it exists, since otherwise its return
  // would go unseen.
  const deleting = new Set(
    [...deleted.writes].flatMap(([name, { creation }]) =>
      durable.get(creation.template.step.name) === "shown" ? name : [],
    ),
  );
  // Look for effects last, so that the extra requests cannot influence the measurements above.
  const postedReads = postedReadsOf(player);
  const effective = new Set([...(await seeEffects(player, working(), caller, postedReads)), ...usedUp]);
  for (const each of setupWrites)
    if ((await player.play(each, new Map(), caller)).refusal === undefined)
      templates.set(each.step.name, { ...each, setupWrite: "repeatable" });
  for (const step of steps.filter(({ isSignOut }) => isSignOut)) {
    await user.signIn(caller);
    for (const [each, sent] of await learnLinks([step], learning)) refused.set(each, sent);
  }
  return {
    service,
    effective,
    postedReads: new Set([...postedReads].filter((name) => !effective.has(name))),
    behaviours,
    doubtfulLinks,
    unanswered: player.log.played.flatMap(({ reply, template }, at, all) =>
      reply.status === 0 && all[at - 1]?.reply.status !== 0 ? template.label : [],
    ),
    refused,
    healthy,
    failedFields: failedNamesIn(player.log.played.map(({ reply }) => reply)),
    durable,
    deleting,
    secondSignIn: second && `${second.template.label} (${second.refusal})`,
  };
}

/**
 * Detects that the last request is a logout: a read that worked before is now unauthorized. If so, signs in
 * again.
 */
async function findSignOut(
  working: readonly Template[],
  { player, caller }: Learning,
): Promise<Template | undefined> {
  const { user } = player;
  const last = working.findLast(({ step }) => step.account !== VISITOR);
  if (
    last === undefined ||
    last.isRead ||
    user.signInSteps.length === 0 ||
    sourcesOf(last, user.service).length > 0
  )
    return undefined;
  const reads = working.filter(
    (each) => each.isRead && each.step.status === undefined && sourcesOf(each, user.service).length === 0,
  );
  for (const read of reads.slice(-READS_MAX)) {
    if (!isUnauthorized(await player.play(read, new Map(), caller))) continue;
    return (await user.signIn(caller)) === undefined ? last : undefined;
  }
  return undefined;
}

/**
 * Whether a write that once succeeded is now rejected because it works only once, and not with a 401, 429 or
 * server error.
 */
function isUsedUp({ step }: Template, { log }: Player): boolean {
  const last = log.played.findLast(({ template }) => template.step.name === step.name);
  return last !== undefined && !isFailure(last) && !isUnauthorized(last) && last.reply.status !== 429;
}

/**
 * Whether randomized runs would still have a write to send if this write and similar ones moved into the
 * sign-in.
 */
function leavesOtherWrite(template: Template, working: readonly Template[], { templates }: Service): boolean {
  const moved = [template, ...[...templates.values()].filter(({ isSetup }) => isSetup === true)];
  const forms = new Set(moved.map(({ step }) => formOf(step)));
  return working.some(
    ({ isRead, step }) =>
      !isRead && step.account !== VISITOR && !isMeantToFail(step) && !forms.has(formOf(step)),
  );
}

/**
 * Makes a write that works only once, and its prerequisites, part of signing in, since later requests may
 * depend on it.
 */
function moveToSetup(template: Template, templates: Map<string, Template>, player: Player): void {
  const { user, log } = player;
  const { step, isRead } = template;
  const sent = log.played.find((each) => each.template.step.name === step.name && each.refusal === undefined);
  if (sent === undefined) return;
  for (const source of sourcesOf(template, user.service)) moveToSetup(source, templates, player);
  templates.set(step.name, { ...template, step: { ...step, isSignIn: true }, isSetup: !isRead });
  user.state.signedIn.set(step.name, sent);
}

/**
 * Finds out what a recorded request needs in order to succeed again: different names, preceding writes, or
 * new resources.
 */
async function learnToRepeat(
  template: Template,
  all: readonly Template[],
  { player, caller }: Learning,
): Promise<{ learned: Template; witness?: Played; isUnique?: boolean }> {
  const { service } = player.user;
  const end = all.findIndex(({ step }) => step.name === template.step.name);
  const before = all.slice(0, end);
  const sources = new Set(sourcesOf(template, service).map(({ step }) => step.name));
  const writes = before.filter(
    (each) =>
      !each.isRead && !isDeletion(each) && !sources.has(each.step.name) && each.kind !== template.kind,
  );
  if (template.isRead) {
    // Find the write that this list read depends on. After a form submission, the new id appears only in a
    // list.
    const nouns = new Set([
      ...nounsOf(template.step),
      ...linksTo(template, service).flatMap(({ path }) =>
        nounsOf({ ...template.step, path: `/${path[1]}`, body: undefined }),
      ),
    ]);
    const creation = writes.findLast(
      (each) =>
        linksTo(each, service).length === 0 &&
        !each.label.endsWith("{id}") &&
        nounsOf(each.step).some((noun) => nouns.has(noun)),
    );
    return { learned: creation === undefined ? template : { ...template, needs: [creation.step.name] } };
  }
  const withKeys = (each: Template): Template[] =>
    hasKeys(each) && each.variesKeys !== true ? [each, { ...each, variesKeys: true }] : [each];
  const withNeeds = writes
    .slice(-NEEDS_MAX)
    .map((_, at) => ({ ...template, needs: writes.slice(-at - 1).map(({ step }) => step.name) }));
  for (const learned of [...[template, ...withNeeds].flatMap(withKeys), ...withFewerRecorded(template)]) {
    const witness = await player.playAnew(learned, caller);
    if (witness.refusal !== undefined) continue;
    if (linksTo(template, service).length === 0) return { learned };
    for (const again of withKeys(learned)) {
      const known: Known = new Map(witness.sources);
      if ((await player.playAnew(again, caller, known)).refusal === undefined)
        return { learned: again, witness };
    }
    return { learned, witness };
  }
  return { learned: template, isUnique: true };
}
