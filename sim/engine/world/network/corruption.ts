import type { Cause } from "../../kernel/cause.ts";
import { type Chooser, site, type Site } from "../../kernel/choices.ts";
import type { Kernel } from "../../kernel/kernel.ts";
import { type Endpoint, type Link, linkLabel } from "./link.ts";

/**
 * The most bits flipped in one frame. Any good checksum detects this many, but a weak one sometimes misses
 * them.
 */
const FLIPS_MAX = 3;

export interface CorruptionSites {
  readonly happens: Site;
  readonly count: Site;
  readonly bits: readonly Site[];
}

export function corruptionSites(from: Endpoint, to: Endpoint): CorruptionSites {
  const label = `${linkLabel(from, to)}/corrupt`;
  return {
    happens: site(label),
    count: site(`${label}-count`),
    bits: Array.from({ length: FLIPS_MAX }, (_, i) => site(`${label}-bit${i + 1}`)),
  };
}

/**
 * Chooses the bits of a frame to flip, each once. Bit 0 is the lowest of the first byte. The frame must not
 * be empty.
 */
export function chooseBits(
  sites: CorruptionSites,
  frameBytes: number,
  chooser: Chooser,
  cause: Cause,
  ordinal: number,
): number[] {
  const total = frameBytes * 8;
  const count = 1 + Math.floor(chooser.quantile(sites.count, cause, ordinal) * Math.min(FLIPS_MAX, total));
  const bits: number[] = [];
  for (const each of sites.bits.slice(0, count)) {
    let bit = Math.floor(chooser.quantile(each, cause, ordinal) * total);
    while (bits.includes(bit)) bit = (bit + 1) % total;
    bits.push(bit);
  }
  return bits;
}

/** Returns a damaged copy. The frame itself stays intact, because the sender may send it again. */
export function flipBits(frame: Uint8Array, bits: readonly number[]): Uint8Array {
  const damaged = frame.slice();
  for (const bit of bits) damaged[bit >> 3] = (damaged[bit >> 3] as number) ^ (1 << (bit & 7));
  return damaged;
}

export class Corruption {
  private readonly kernel: Kernel;
  private readonly sites = new Map<Link, CorruptionSites>();

  constructor(kernel: Kernel) {
    this.kernel = kernel;
  }

  /** @returns the frame itself, or a damaged copy */
  pass(link: Link, frame: Uint8Array, cause: Cause, ordinal: number): Uint8Array {
    if (link.corrupt <= 0) return frame;
    const { kernel } = this;
    const { chooser } = kernel;
    let sites = this.sites.get(link);
    if (sites === undefined) this.sites.set(link, (sites = corruptionSites(link.from, link.to)));
    if (frame.length === 0 || chooser.quantile(sites.happens, cause, ordinal) < 1 - link.corrupt)
      return frame;
    const bits = chooseBits(sites, frame.length, chooser, cause, ordinal);
    if (kernel.isTracing) kernel.trace("net.corrupt", link.to.id, { from: link.from.id, bits });
    return flipBits(frame, bits);
  }
}
