/**
 * Provides `Math.random` and the random functions of `node:crypto` to a simulated program, all derived from
 * the run's seed.
 */
import crypto from "node:crypto";
import { createRandomBytes } from "../../../engine/nodejs/random-bytes.ts";
import { changedModule } from "../changed-module.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { createExchanges } from "./exchanges.ts";
import { createKeys } from "./keys.ts";
import { createSignatures } from "./signatures.ts";
import { createSubtleRandomness } from "./subtle-random.ts";
import { createSubtle, inTurns } from "../work/crypto-work.ts";
import { createDerivations, deriveBits } from "../work/key-derivation.ts";

export function createMath(instance: ProgramInstance): Math {
  const own = Object.create(Object.prototype, Object.getOwnPropertyDescriptors(Math)) as Math;
  own.random = () => instance.machine.random();
  return own;
}

export interface Randomness {
  readonly crypto: typeof crypto;
  readonly webCrypto: typeof globalThis.crypto;
}

export function createRandomness(instance: ProgramInstance, later: (work: () => void) => void): Randomness {
  const { draw, functions } = createRandomBytes({
    random: () => instance.machine.random(),
    wallMs: () => instance.watch.look().wallMs,
    later,
    nextTick: (work) => process.nextTick(work),
  });
  const own = {
    ...createKeys(draw),
    ...createSignatures(draw),
    ...createExchanges(draw),
    ...createDerivations(),
  };

  const webCrypto = Object.create(globalThis.crypto, {
    subtle: { value: createSubtle({ ...createSubtleRandomness(draw), deriveBits }) },
    getRandomValues: { value: functions.getRandomValues, writable: true, configurable: true },
    randomUUID: { value: functions.randomUUID, writable: true, configurable: true },
  }) as typeof globalThis.crypto;
  const parts = {
    ...functions,
    webcrypto: webCrypto,
    subtle: webCrypto.subtle,
    ...own,
    ...inTurns(later, own),
  };
  return { crypto: changedModule(crypto, parts), webCrypto };
}
