/**
 * Whatever the owners hold, a read or a touch goes by the newest of the first answers, and leaves that with enough owners. If that
 * value ends meanwhile, the call does not miss one that has replaced it in time.
 */
import type { CacheRecord } from "../../../../../src/index.ts";
import { isValue } from "../../../../../src/local/stored-value.ts";
import { formatVersion } from "../../../../../src/local/version.ts";
import { must } from "../../errand.ts";
import { LIFE_MS } from "../settings.ts";
import { oneOf } from "../timed-cluster.ts";
import { mustMatch } from "./expected.ts";
import {
  closeVersions,
  compareRecords,
  eventsOf,
  give,
  holdersOf,
  recordsOf,
  type Scene,
  SETTLED_MS,
  tripMs,
} from "./scene.ts";

/** A loader has said that there is no value. */
const NO_VALUE = "@0:";
const MOMENT_MS = 0.5;

interface Reading {
  readonly startMs: number;
  /** All records that the story has made. */
  readonly made: readonly CacheRecord[];
  readonly newest: CacheRecord | undefined;
  readonly isAgreed: boolean;
  /** Reaches all owners while their first answers are on the way. */
  readonly replacement: CacheRecord | undefined;
}

function drawReading(scene: Scene): Reading {
  const { pick, key, owners, voters, read, clock, clockSkewMs, counter } = scene;
  const [startMs, answersMs] = [clock.now().wallMs, tripMs(scene, read)];
  const lifetimes = [LIFE_MS, LIFE_MS, 0, answersMs - MOMENT_MS, answersMs + MOMENT_MS];
  const made = closeVersions(scene).map((version, place): CacheRecord => {
    const value = oneOf(pick, [null, NO_VALUE, ...lifetimes.map(() => String(place))]);
    const leftMs = value === NO_VALUE ? LIFE_MS : oneOf(pick, lifetimes);
    const expireAtMs = startMs + (value === null ? 0 : clockSkewMs + leftMs);
    return { key, version, value, expireAtMs, operation: 1 };
  });
  const choices = [0, 1, 2].slice(pick(3)).map(() => made[pick(made.length + 1)]);
  for (const owner of owners) {
    const record = oneOf(pick, choices);
    if (record !== undefined) give(scene, owner, record);
  }
  const heard = voters.slice(0, read);
  const [newest] = recordsOf(scene, heard);
  const isAgreed = heard.every((owner) => owner.recordOf(key) === newest);
  if (answersMs === 0 || pick(3) > 0) return { startMs, made, newest, isAgreed, replacement: undefined };
  const version = { counter: counter + 2, node: "y", incarnation: 1 };
  const replacement = { key, version, value: "9", expireAtMs: startMs + LIFE_MS, operation: 1 };
  void scene
    .pass(answersMs - 2 * MOMENT_MS)
    .then(() => owners.map((owner) => give(scene, owner, replacement)));
  return { startMs, made: [...made, replacement], newest, isAgreed, replacement };
}

function isLive({ clockSkewMs }: Scene, record: CacheRecord | undefined, atMs: number): boolean {
  return record !== undefined && isValue(record.value) && atMs + clockSkewMs < record.expireAtMs;
}

/** What a call must go by that decides at this time. */
function presentAt(scene: Scene, { startMs, newest, replacement }: Reading, atMs: number) {
  if (isLive(scene, newest, atMs)) return newest;
  return isLive(scene, newest, startMs) ? replacement : undefined;
}

/** A value that ends during a call may cost more round trips. */
function mayReadAgain(scene: Scene, { startMs, newest }: Reading): boolean {
  const leftMs = (newest?.expireAtMs ?? 0) - scene.clockSkewMs - startMs;
  return leftMs > 0 && leftMs < LIFE_MS;
}

export async function tryRead(scene: Scene): Promise<void> {
  const { key, asker, clock, isAbd, read } = scene;
  const reading = drawReading(scene);
  const [held, [newestOfAll]] = [asker.recordOf(key), recordsOf(scene, scene.voters)];
  const value = await asker.cache.get<number>(key);
  const tookMs = clock.now().wallMs - reading.startMs;
  const found = presentAt(scene, reading, clock.now().wallMs);
  mustMatch("a get", { value }, { value: found && Number(found.value) });
  if (found !== undefined && reading.replacement === undefined) {
    const hit = { source: held === found ? "local" : "remote", version: formatVersion(found.version) };
    mustMatch("a hit", eventsOf(asker, "cache.get.hit")[0] ?? {}, hit);
  }
  const mostMs = tripMs(scene, read) * (isAbd && !reading.isAgreed ? 2 : 1);
  must(tookMs <= mostMs || mayReadAgain(scene, reading), `a get took ${tookMs} ms, and not ${mostMs}`);
  await requireRepair(scene, reading, newestOfAll);
  must(newRecords(scene, reading).length === 0, "a get has left a record that nobody wrote");
}

export async function tryTouch(scene: Scene): Promise<void> {
  const { pick, key, asker, clock, read, write } = scene;
  const reading = drawReading(scene);
  const [ttlMs, [newestOfAll]] = [oneOf(pick, [LIFE_MS / 2, 2 * LIFE_MS]), recordsOf(scene, scene.voters)];
  const isTouched = await asker.cache.touch(key, ttlMs);
  const [tookMs, mostMs] = [clock.now().wallMs - reading.startMs, tripMs(scene, read) + tripMs(scene, write)];
  const found = presentAt(scene, reading, reading.startMs + tripMs(scene, read));
  mustMatch("a touch", { isTouched }, { isTouched: found !== undefined });
  must(tookMs <= mostMs || mayReadAgain(scene, reading), `a touch took ${tookMs} ms, and not ${mostMs}`);
  const touched = newRecords(scene, reading);
  if (found === undefined) {
    must(touched.length === 0, "a touch found nothing, and has left a record");
    return requireRepair(scene, reading, newestOfAll);
  }
  const newer = recordsOf(scene, scene.owners).filter((record) => compareRecords(record, found) > 0);
  must(newer.length >= write, `only ${newer.length} owners hold a touch that was confirmed`);
  const expireAtMs = Math.max(found.expireAtMs, reading.startMs + ttlMs);
  const next = reading.made[reading.made.indexOf(found) + 1];
  for (const record of touched) {
    mustMatch(`a touch for ${ttlMs} ms`, record, { value: found.value, expireAtMs });
    must(next === undefined || compareRecords(record, next) < 0, "a touch comes after a later write");
  }
}

function newRecords(scene: Scene, { made }: Reading): CacheRecord[] {
  const isSame = (one: CacheRecord, other: CacheRecord): boolean =>
    compareRecords(one, other) === 0 && one.value === other.value && one.expireAtMs === other.expireAtMs;
  return recordsOf(scene, scene.owners).filter((record) => !made.some((other) => isSame(record, other)));
}

/** `abd` stores the newest at a majority before it returns. `quorum` hands it to all who answer, also to late ones. */
async function requireRepair(scene: Scene, { newest }: Reading, newestOfAll?: CacheRecord): Promise<void> {
  const { isAbd, voters, read, write } = scene;
  if (isAbd) must(holdersOf(scene, newest).length >= write, "no majority holds what was read");
  await scene.pass(SETTLED_MS);
  if (isAbd || tripMs(scene, read) === 0) return;
  const behind = voters.find((owner) => !holdersOf(scene, newestOfAll).includes(owner));
  must(behind === undefined, `${behind?.name} has answered a read, and stays behind the others`);
}
