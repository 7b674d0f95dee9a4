/**
 * How much a node sends at a time, or remembers. No promise depends on these sizes. So a simulation may choose small
 * ones, and then a few records are more than what fits.
 */
export const SIZES = {
  versionsPerPull: 256,
  charactersPerPage: 65_536,
  rangesPerComparison: 32,
  keysPerRange: 32,
  keysPerFetch: 256,
  recordsPerSettling: 256,
  hintsPerRound: 64,
  recordsPerStep: 512,
  recordsPerLeaf: 32,
  lateAnswers: 256,
  writesUnderWay: 1024,
  promisedKeys: 4096,
  ownRecords: 2048,
  ownVersions: 65_536,
  ownCharacters: 16_384,
  ledKeys: 4096,
  writesPerRound: 64,
  requestsWaiting: 1000,
  /** Of requests that wait for an answer. There are 16 at least. */
  callSlots: 65_536,
  answerTimes: 1024,
  ownersKnown: 4096,
  recordsPerLook: 2048,
  dropsPerStep: 512,
  dropsTogether: 128,
  replacedPerStep: 4096,
  placesPerTrim: 1024,
  changesTold: 10_000,
  changesPerAnswer: 1000,
  nearSlots: 16,
  watcherSilenceMs: 300_000,
  /** Who is no member, and is gone for so long, is forgotten. */
  strangerMs: 60_000,
  /** Whoever calls a node without being let in; the others wait in the queue of the operating system. */
  callersNotLetIn: 256,
  failedLoads: 10_000,
  bytesPerKeyPage: 262_144,
  locksSeen: 1024,
  journalBytesPerRead: 262_144,
  /** A write takes about ten turns of the event loop, and during a compaction each of them encodes one part. */
  journalBytesPerPart: 65_536,
  snapshotBytesPerPart: 65_536,
  /** Room is short when less than so many percent of it are left. */
  shortPercent: 50,
  // These have no effect. Saved plans name them.
  changesPerView: 10_000,
  changesPerTree: 128,
  listingsBegun: 1000,
} as const;

export type Sizes = { readonly [Name in keyof typeof SIZES]: number };
