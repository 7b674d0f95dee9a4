import type { LatencyModel } from "../../engine/world/network/latency.ts";
import type { NetworkOptions } from "../../engine/world/network/network-settings.ts";

/**
 * Latencies of production stores, as fitted by P. Bailis, S. Venkataraman, M. Franklin, J. Hellerstein and I.
 * Stoica, "Probabilistically Bounded Staleness for Practical Partial Quorums" (VLDB 2012). They are one-way
 * and in milliseconds: W for a write to a replica, A for its acknowledgement, R for a read request, and S for
 * its response.
 */
export interface PbsModel {
  readonly name: string;
  readonly remark: string;
  readonly write: LatencyModel;
  /** The latency of write acknowledgements, read requests and read responses (A, R and S in the paper). */
  readonly other: LatencyModel;
  /** Extra one-way latency to all replicas except a local one, which is chosen anew for each operation. */
  readonly awayMs: number;
}

function paretoOrExponential(weight: number, minMs: number, shape: number, meanMs: number): LatencyModel {
  return {
    kind: "mixture",
    parts: [
      { weight, kind: "pareto", minMs, shape },
      { weight: 100 - weight, kind: "exponential", minMs: 0, meanMs },
    ],
  };
}

const ssd = paretoOrExponential(91.22, 0.235, 10, 1 / 1.66);
const disk = paretoOrExponential(38, 1.05, 1.51, 1 / 0.183);
const ymmrOther = paretoOrExponential(98.2, 1.5, 3.8, 1 / 0.0217);

function ymmrWrite(shape: number): LatencyModel {
  return paretoOrExponential(93.9, 3, shape, 1 / 0.0028);
}

export const pbsModels: readonly PbsModel[] = [
  { name: "LNKD-SSD", remark: "", write: ssd, other: ssd, awayMs: 0 },
  { name: "LNKD-DISK", remark: "", write: disk, other: ssd, awayMs: 0 },
  {
    name: "YMMR",
    remark: "α 3.5 for W, as in the authors' code; the paper prints 3.35",
    write: ymmrWrite(3.5),
    other: ymmrOther,
    awayMs: 0,
  },
  { name: "WAN", remark: "", write: disk, other: ssd, awayMs: 75 },
];

/**
 * The latency model of Yammer (YMMR) with the Pareto exponent that the paper prints. The authors' code uses a
 * different one.
 */
export const ymmrAsPrinted: PbsModel = {
  name: "YMMR, as printed",
  remark: "α 3.35 for W",
  write: ymmrWrite(3.35),
  other: ymmrOther,
  awayMs: 0,
};

/** Returns a plan's network options for this latency model. Background messages have their own latencies. */
export function pbsNetwork(model: PbsModel, replicas: readonly string[]): Omit<NetworkOptions, "zones"> {
  return {
    latency: model.other,
    loss: 0,
    duplicate: 0,
    // Messages are delivered independently, because the paper's model has no ordered connections.
    reorder: 1,
    messages: { store: { latency: model.write } },
    ...(model.awayMs > 0 && { near: { machines: [...replicas], awayMs: model.awayMs } }),
  };
}

/** A row of table 4 in the PBS paper, in milliseconds. */
export interface PublishedCell {
  readonly read: number;
  readonly write: number;
  /** The 99.9th percentile of the latency of reads, by model. */
  readonly readMs: Readonly<Record<string, number>>;
  readonly writeMs: Readonly<Record<string, number>>;
  /** The time after which 99.9% of reads find a write. */
  readonly visibleMs: Readonly<Record<string, number>>;
}

type Row = readonly [readMs: number, writeMs: number, visibleMs: number];

function cell(read: number, write: number, ssd: Row, disk: Row, ymmr: Row, wan: Row): PublishedCell {
  const column = (place: 0 | 1 | 2) => ({
    "LNKD-SSD": ssd[place],
    "LNKD-DISK": disk[place],
    YMMR: ymmr[place],
    WAN: wan[place],
  });
  return { read, write, readMs: column(0), writeMs: column(1), visibleMs: column(2) };
}

export const publishedCells: readonly PublishedCell[] = [
  cell(1, 1, [0.66, 0.66, 1.85], [0.66, 10.99, 45.5], [5.58, 10.83, 1364], [3.4, 55.12, 113]),
  cell(1, 2, [0.66, 1.63, 1.79], [0.65, 20.97, 43.3], [5.61, 427.12, 1352], [3.4, 167.64, 0]),
  cell(2, 1, [1.63, 0.65, 0], [1.63, 10.9, 13.6], [32.6, 10.73, 202], [151.3, 56.36, 30.2]),
  cell(2, 2, [1.62, 1.64, 0], [1.64, 20.96, 0], [33.18, 428.11, 0], [151.31, 167.72, 0]),
  cell(3, 1, [4.14, 0.65, 0], [4.12, 10.89, 0], [219.27, 10.79, 0], [153.86, 55.19, 0]),
  cell(1, 3, [0.65, 4.09, 0], [0.65, 112.65, 0], [5.63, 1870.86, 0], [3.44, 241.55, 0]),
];

/** The published share of reads that find a write immediately, with read and write quorums of 1. */
export const publishedAtOnce: Readonly<Record<string, number>> = {
  "LNKD-SSD": 0.974,
  "LNKD-DISK": 0.439,
  YMMR: 0.893,
  WAN: 0.33,
};

export const PUBLISHED_TRIALS = 50_000;

/** The step size of the authors' search over waits, as inferred from the published digits. */
export const GRID_MS: Readonly<Record<string, number>> = {
  "LNKD-SSD": 0.01,
  "LNKD-DISK": 0.1,
  YMMR: 1,
  WAN: 0.1,
};
