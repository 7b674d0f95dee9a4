import { mixInt, mixString } from "../kernel/mix.ts";
import type { DiskPort } from "../world/disks/disk-port.ts";
import type { MachineHooks } from "../world/machines/hooks.ts";
import { type MachineEnv, withDisk } from "../world/machines/machine-env.ts";
import { changedEnv } from "./changed-env.ts";
import type { Outcome } from "./outcome.ts";
import { tryOr } from "../kernel/try-or.ts";

/**
 * Computes a fingerprint of everything that machines output: the frames that they send, what they write to
 * disks and journals, when they sync, and which paths they take at hook points. The digest of a run covers
 * only which events ran when and where, so it cannot tell apart two runs that send different bytes at the
 * same times.
 */
export interface Fingerprinter {
  /** Wraps a machine's environment to record its output. */
  watch(env: MachineEnv): MachineEnv;
  /** Returns the fingerprints of a run. Equal runs have equal ones. */
  fingerprintOf(outcome: Outcome): RunFingerprint;
}

export interface RunFingerprint {
  /** A hash of which events ran when and where. */
  readonly digest: string;
  /**
   * A hash of what the machines sent and wrote, and of the code paths that they took wherever the simulator
   * can intervene.
   */
  readonly seen: number;
  /** A hash of the client responses, the final state, and the violations. */
  readonly results: number;
}

export interface MachineOutput {
  readonly machine: string;
  readonly kind: string;
  readonly data: unknown;
}

/** @param onOutput called with every output. Describing the outputs for it is slower than hashing them */
export function createFingerprinter(onOutput?: (output: MachineOutput) => void): Fingerprinter {
  let seen = 0;
  return {
    watch(env) {
      const note = (kind: string, hash: number, show: () => unknown): void => {
        seen = mixInt(mixInt(seen, mixString(env.incarnation, env.id)), mixString(hash, kind));
        onOutput?.({ machine: env.id, kind, data: show() });
      };
      const noteBytes = (kind: string, bytes: Uint8Array, to: string | null): void =>
        note(kind, mixString(hashOf(bytes), to ?? ""), () => ({
          ...(to !== null && { to }),
          ...shown(bytes),
        }));
      const network: MachineEnv["network"] = {
        ...env.network,
        send(to, frame) {
          noteBytes("send", frame, to);
          env.network.send(to, frame);
        },
      };
      const journal: MachineEnv["journal"] = (entry) => {
        const text = textOf(entry);
        note("journal", mixString(0, text), () => text);
        env.journal(entry);
      };
      const hooks = watchHooks(env.hooks, (kind, text) => note(kind, mixString(0, text), () => text));
      let disk: DiskPort | null = null;
      const watchedDisk = (): DiskPort => (disk ??= watchDisk(env.disk, noteBytes));
      return changedEnv(env, withDisk({ network, journal, hooks }, watchedDisk));
    },
    fingerprintOf({ digest, violations, record, statistics }) {
      const { history, machines, rejections } = record;
      let results = mixString(0, textOf(statistics));
      for (const part of [history, machines, rejections, violations].flat()) {
        results = mixString(results, textOf(part));
      }
      return { digest, seen, results };
    },
  };
}

function watchDisk(
  disk: DiskPort,
  note: (kind: string, bytes: Uint8Array, to: string | null) => void,
): DiskPort {
  return {
    ...disk,
    append(bytes) {
      note("append", bytes, null);
      return disk.append(bytes);
    },
    sync() {
      note("sync", NO_BYTES, null);
      return disk.sync();
    },
    replace(parts) {
      const all = [...parts];
      note("replace", NO_BYTES, null);
      for (const part of all) note("replacement", part, null);
      return disk.replace(all);
    },
  };
}

function watchHooks(hooks: MachineHooks, note: (kind: string, text: string) => void): MachineHooks {
  return {
    ...hooks,
    maybe(detour) {
      const isTaken = hooks.maybe(detour);
      note("detour", isTaken ? `takes ${detour}` : `passes ${detour}`);
      return isTaken;
    },
    sometimes(probe) {
      note("probe", probe);
      hooks.sometimes(probe);
    },
    crashpoint(point) {
      note("crashpoint", point);
      hooks.crashpoint(point);
    },
  };
}

const NO_BYTES = new Uint8Array();
const BYTES_SHOWN_MAX = 256;

function shown(bytes: Uint8Array): object {
  const text = new TextDecoder().decode(bytes.subarray(0, BYTES_SHOWN_MAX));
  return { bytes: bytes.length, hash: hashOf(bytes), begin: text };
}

/** The 32-bit FNV-1a hash, which costs one multiplication per byte. */
function hashOf(bytes: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash;
}

function textOf(data: unknown): string {
  // This fails if the value has a bigint or contains itself.
  return tryOr(() => JSON.stringify(data) ?? "", "cannot be written as JSON");
}
