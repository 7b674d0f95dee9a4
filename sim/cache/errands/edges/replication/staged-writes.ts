/**
 * Whatever the owners hold or have forgotten, a confirmed write comes after it. It succeeds if enough of them have room. Its error,
 * its events and its hints tell what each owner has done.
 */
import { type CacheRecord, IndeterminateError, StoreFullError } from "../../../../../src/index.ts";
import { endOf, must } from "../../errand.ts";
import { LIFE_MS } from "../settings.ts";
import { oneOf } from "../timed-cluster.ts";
import { mustMatch } from "./expected.ts";
import {
  closeVersions,
  compareRecords,
  cram,
  eventsOf,
  give,
  holdersOf,
  namesOf,
  recordsOf,
  type Scene,
  SETTLED_MS,
  tripMs,
} from "./scene.ts";
import { DEADLINE_MS, type StagedNode } from "./stage.ts";

/** A new value is smaller than this one, as large, or larger. */
const OLD = "1000";

/** Returns for each owner a record that it holds or stands for, the newest first. A write that hears of it must follow it. */
function drawPast(scene: Scene): CacheRecord[] {
  const { pick, key, owners, clock } = scene;
  const usual = oneOf(pick, ["held", "held", "forgotten", "recovered", "nothing"]);
  const past = owners.flatMap((owner) => {
    const [version, value] = [oneOf(pick, closeVersions(scene)), oneOf(pick, [OLD, OLD, null])];
    const record = { key, version, value, expireAtMs: clock.now().wallMs + LIFE_MS, operation: 1 };
    const kind = oneOf(pick, [usual, usual, "held", "nothing"]);
    if (kind === "nothing") return [];
    if (kind === "held") give(scene, owner, record);
    else scene.notes.push(`${owner.name} has ${kind} ${version.counter}`);
    if (kind === "forgotten") owner.kit.store.noteForgotten(version.counter);
    if (kind === "recovered") owner.recoveredUpTo = version.counter;
    return [record];
  });
  return past.toSorted((a, b) => compareRecords(b, a));
}

export async function tryWrite(scene: Scene): Promise<void> {
  const { pick, key, asker, owners, write, clock } = scene;
  // Every quorum of owners has one who knows of this.
  const known = drawPast(scene)[owners.length - write];
  const [before, value] = [recordsOf(scene, owners), oneOf(pick, [null, 2])];
  const { wallMs, monoMs } = clock.now();
  await (value === null ? asker.cache.delete(key) : asker.cache.set(key, value, LIFE_MS));
  const written = recordsOf(scene, owners).find((record) => !before.includes(record));
  const expected = { value: value && String(value), expireAtMs: wallMs + (value === null ? 0 : LIFE_MS) };
  mustMatch("a confirmed write", written ?? {}, expected);
  must(compareRecords(written, known) > 0, "a confirmed write comes before what enough owners knew");
  must(holdersOf(scene, written).length >= write, "too few owners hold a confirmed write");
  const tookMs = clock.now().monoMs - monoMs;
  must(tookMs <= 2 * tripMs(scene, write), `a write took ${tookMs} ms`);
  const confirmed = new Set(eventsOf(asker, "cache.replication.success").map(({ nodeId }) => nodeId));
  const first = namesOf(scene.voters.slice(0, write)).filter((name) => name !== asker.name);
  mustMatch("a write", { confirmed: [...confirmed].toSorted() }, { confirmed: first.toSorted() });
  if (!scene.isAbd) await requireHints(scene, written, monoMs);
}

/** Until the node has handed a write to each owner, the write is under way: nobody may forget what has replaced it. */
async function requireHints(scene: Scene, written: CacheRecord | undefined, sinceMs: number): Promise<void> {
  const { asker, owners, voters, write } = scene;
  const { hints, underWay } = asker.kit;
  const isAlone = tripMs(scene, write) === 0;
  // A node that is enough by itself asks the others only if it has to wait for its disk.
  if (isAlone && asker.kit.isDurable) return;
  const missed = owners.filter((owner) => owner !== asker && (isAlone || !voters.includes(owner)));
  for (const waitMs of [SETTLED_MS, 2 * DEADLINE_MS]) {
    await scene.pass(waitMs);
    const seen = { sinceMs: underWay.oldestMs() };
    mustMatch("the work under way", seen, { sinceMs: missed.length > 0 ? sinceMs : Infinity });
  }
  const hinted = owners.filter(({ name }) => compareRecords(hints.for(name, 1)[0], written) === 0);
  const seen = { hinted: namesOf(hinted), count: hints.size };
  mustMatch("after a write", seen, { hinted: namesOf(missed), count: missed.length });
}

export async function tryCrampedWrite(scene: Scene): Promise<void> {
  const { pick, key, asker, owners, voters, write, isAbd } = scene;
  drawPast(scene);
  const [limit, hasReserve] = [oneOf(pick, ["recordsMax", "bytesMax"] as const), pick(2) === 0];
  for (const node of scene.nodes) if (pick(3) > 0) cram(scene, node, limit, hasReserve);
  const value = oneOf(pick, [2, 2000, 20_000, 20_000]);
  const lacksRoom = ({ kit }: StagedNode): boolean => !kit.store.hasRoomFor({ key, value: String(value) });
  const [full, asksFirst] = [owners.filter(lacksRoom), isAbd || lacksRoom(asker)];
  const isBlocked = asksFirst && voters.slice(0, write).filter(lacksRoom).length > owners.length - write;
  const hasRoom = voters.filter((owner) => !full.includes(owner)).length >= write;
  const { error } = await endOf(asker.cache.set(key, value));
  await scene.pass(SETTLED_MS);
  const keepers = owners.filter((owner) => owner.recordOf(key)?.value === String(value));
  scene.notes.push(`a set of ${value} ended with ${String(error)}, and ${namesOf(keepers).join()} kept it`);
  must(error === null || !hasRoom, "enough owners had room");
  must(
    error instanceof StoreFullError === isBlocked,
    "a write must be refused exactly if too many say so first",
  );
  must(error === null || error instanceof IndeterminateError || keepers.length === 0, "it has happened");
  must(isAbd || !keepers.some((owner) => full.includes(owner)), "an owner without room kept it");
  requireRefusals(scene, error, namesOf(full), "full");
}

const REFUSALS = {
  full: { event: /full/, error: /no room/ },
  ahead: { event: /ahead/, error: /ahead of their clocks/ },
};

/** Only these owners may refuse. If too many do, the error and the audit log name them, and say why. */
export function requireRefusals(
  { asker, owners, write }: Scene,
  error: unknown,
  mayRefuse: readonly string[],
  reason: keyof typeof REFUSALS,
): void {
  const failures = eventsOf(asker, "cache.replication.failure");
  const silent = error instanceof IndeterminateError ? (error.answers?.silent ?? []) : [];
  const wrong = failures.find(({ nodeId, error: text }) =>
    text === "no answer"
      ? !silent.includes(nodeId)
      : !mayRefuse.includes(nodeId) || !REFUSALS[reason].event.test(text),
  );
  must(wrong === undefined, `the audit log says ${JSON.stringify(wrong)}`);
  if (!(error instanceof IndeterminateError)) return;
  mustMatch("the error", error.answers ?? {}, { needed: write });
  const refused = error.answers?.replicas.filter(({ said }) => said === reason) ?? [];
  if (refused.length <= owners.length - write) {
    must(silent.length > 0, `all have answered, and too few of them said "${reason}"`);
    return;
  }
  must(REFUSALS[reason].error.test(error.message), "the error does not say why owners have refused");
  const unlogged = refused.find(
    ({ node }) => node !== asker.name && !failures.some(({ nodeId }) => nodeId === node),
  );
  must(unlogged === undefined, `the audit log does not say that ${unlogged?.node} has refused`);
}

/** From some moment on, the node hears nothing. It may say that nothing has happened only if that is so. */
export async function tryUnheardWrite(scene: Scene): Promise<void> {
  const { pick, key, asker, owners, links, clock } = scene;
  drawPast(scene);
  const [before, { delayOf }] = [recordsOf(scene, owners), links];
  const deafMs = clock.now().monoMs + pick(2) * tripMs(scene, scene.read);
  links.delayOf = (from, to) =>
    to === asker.name && clock.now().monoMs >= deafMs ? Infinity : delayOf(from, to);
  const { cache } = asker;
  const calls = [() => cache.set(key, 2), () => cache.delete(key), () => cache.touch(key, 2 * LIFE_MS)];
  const { error } = await endOf<unknown>(oneOf(pick, [...calls, ...calls.slice(-1)])());
  const isNew = (record: CacheRecord): boolean => before.every((old) => compareRecords(old, record) !== 0);
  const isOpen = error === null || error instanceof IndeterminateError;
  must(isOpen || !recordsOf(scene, owners).some(isNew), `an owner holds a write that said ${String(error)}`);
}
