import { diffJson } from "../../../engine/trace/json-diff.ts";
import type { States } from "../../../engine/trace/state-recording.ts";
import type { PageStates, Patch } from "../page/payload.ts";

/** The maximum total length of all state patches. They compress to about a tenth of this. */
export const PATCH_CHARACTERS_MAX = 6_000_000;

/**
 * Encodes each machine's states as patches between consecutive states. If they are too large, only every
 * second state is kept, then every fourth, and so on. The last state is always kept.
 */
export function statePatches(
  machines: readonly string[],
  states: States,
  charactersMax = PATCH_CHARACTERS_MAX,
): PageStates {
  const most = Math.max(1, ...machines.map((machine) => states.changes(machine).length));
  for (let every = 1; ; every *= 2) {
    // Drop the size limit once `every` is so large that only each machine's first and last states are kept.
    const charactersLeft = every >= most ? Number.POSITIVE_INFINITY : charactersMax;
    const changes = patchesWithin(machines, states, every, charactersLeft);
    if (changes !== null) return { every, changes };
  }
}

function patchesWithin(
  machines: readonly string[],
  states: States,
  every: number,
  charactersMax: number,
): PageStates["changes"] | null {
  let charactersLeft = charactersMax;
  const all: [number, Patch | null][][] = [];
  for (const machine of machines) {
    const patches: [number, Patch | null][] = [];
    let state: unknown;
    let lastEvent = 0;
    const changes = states.changes(machine);
    for (const [place, { event, snapshot }] of changes.entries()) {
      const isUpOrDown = snapshot === null || state === undefined;
      if (place % every !== 0 && place !== changes.length - 1 && !isUpOrDown) continue;
      const next = snapshot?.describe();
      const patch = next === undefined ? null : patchFrom(state, next);
      charactersLeft -= JSON.stringify(patch).length;
      if (charactersLeft < 0) return null;
      patches.push([event - lastEvent, patch]);
      lastEvent = event;
      state = next;
    }
    all.push(patches);
  }
  return all;
}

function patchFrom(before: unknown, after: unknown): Patch {
  return diffJson(before, after).map(({ path, after: value }) =>
    value === undefined ? [path] : [path, value],
  );
}
