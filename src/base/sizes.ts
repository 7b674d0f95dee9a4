/**
 * Batch sizes and memory limits. No guarantee depends on them, so a simulation may shrink them to hit the
 * limits with few records.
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
  /** The maximum size of the ring of pending requests. The ring always has at least 16 slots. */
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
  /** A non-member that has been gone for this long is forgotten. */
  strangerMs: 60_000,
  /**
   * The limit on incoming connections that are not yet admitted. Further ones wait in the operating system's
   * queue.
   */
  callersNotLetIn: 256,
  failedLoads: 10_000,
  bytesPerKeyPage: 262_144,
  locksSeen: 1024,
  journalBytesPerRead: 262_144,
  /**
   * The size of one step of a log compaction. Each event loop turn encodes one part, and a client's write
   * takes about ten turns.
   */
  journalBytesPerPart: 65_536,
  snapshotBytesPerPart: 65_536,
  /** A store counts as short of capacity when less than this percentage is free. */
  shortPercent: 50,
  // These sizes are no longer used, but saved plans still name them.
  changesPerView: 10_000,
  changesPerTree: 128,
  listingsBegun: 1000,
} as const;

export type Sizes = { readonly [Name in keyof typeof SIZES]: number };
