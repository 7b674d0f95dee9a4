/** The harness as a library: everything that is public, in one list. */
export type { CheckBytesOptions, CheckedHistory } from "./check/check-bytes.ts";
export type {
  CheckHistoryOptions,
  HistoryFinding,
  HistoryReport,
  HistoryVerdict,
} from "./check/check-history.ts";
export type { CheckedRecording } from "./check/check-recording.ts";
export type { TransactionFinding, TransactionReport } from "./check/transactions/transaction-report.ts";
export { type Dialect, type HistoryFormat, historyFormats } from "./check/formats/history-format.ts";
export type { Data, RecordedHistory, RecordedOperation } from "./check/formats/recorded-history.ts";
export { type HistoryWriter, historyWriters } from "./check/formats/write-history.ts";
export { invariantByName, invariants } from "./cache/invariants/index.ts";
export type { Figure } from "./check/measures/figure.ts";
export { measureByName, measures } from "./check/measures/index.ts";
export type { Measure } from "./check/measures/measure.ts";
export type { Call } from "./check/models/call.ts";
export { models } from "./check/models/index.ts";
export type { Model, ModelSpec } from "./check/models/model.ts";
export type { Staleness, StaleRead } from "./check/register/register-staleness.ts";
export type { Chooser, HandSetChoices, Site } from "./kernel/choices.ts";
export type { TraceEvent, TraceSink } from "./kernel/trace-sink.ts";
export { AbortedError, RunawayError } from "./kernel/kernel.ts";
export { NondeterminismError } from "./kernel/tripwire.ts";
export {
  checkBytes,
  type CheckBytesChoice,
  checkHistory,
  type CheckHistoryChoice,
  checkRecording,
  type CheckRecordingChoice,
  estimate,
} from "./library/check.ts";
export { defineModel } from "./library/define-model.ts";
export { drawPlan, type DrawOptions } from "./library/draw-plan.ts";
export {
  clocksBeyondSkew,
  createStateRecording,
  fingerprintOf,
  fingerprintText,
  isSameFingerprint,
  measureStaleness,
  recordedRun,
  toRegression,
} from "./library/evidence.ts";
export { loadPlan, loadScenario, loadTrace, readPlan, readScenario, readTrace } from "./library/load.ts";
export { exportLines, htmlPage } from "./library/render.ts";
export { recordTwice, replay, run, type RunChoice, runTwice } from "./library/run.ts";
export { explain, readRegression, replayRegression, shrink } from "./library/search.ts";
export type { History, Operation, OperationKind, ResultKind } from "./contract/history.ts";
export type { Invariant, RunRecord, Violation } from "./contract/invariant.ts";
export type { OwnInvariant, OwnViolation } from "./contract/invariant-file.ts";
export { createRecordingReader, type RecordingReader } from "./files/recordings.ts";
export { RecordingError } from "./plan/recorded/recording.ts";
export type { Outcome, RunStatistics } from "./run/outcome.ts";
export { type AnyPlan as Plan, anyPlanSchema as planSchema } from "./contract/former-plan.ts";
export type { RunOptions, StateOf } from "./run/run.ts";
export type { Scenario, ScenarioInput } from "./plan/scenario/scenario.ts";
export type { PolicyCard, Snapshot, SystemNode, Tell, Told } from "./contract/system.ts";
export type { GivenSystem as System } from "./registry/given-system.ts";
export type {
  CacheAnswer as OperationAnswer,
  CacheRequest as OperationRequest,
} from "./cache/workload/cache-request.ts";
export type { Explanation } from "./report/run/explanation.ts";
export type { ExportKind } from "./report/export/kinds.ts";
export type { PageOptions } from "./report/html/index.ts";
export type { ExplainOptions, FailureExplanation } from "./explain/explain.ts";
export type { Fingerprint } from "./shrink/signature.ts";
export type { RegressionResult } from "./regressions/regressions.ts";
export type { Shrinking, ShrinkOptions, Shrunk } from "./shrink/shrink.ts";
export type { Mismatch, RecordedTwice, Twice } from "./trace/determinism.ts";
export { cacheSystem } from "./cache/cache.ts";
export { systems } from "./cache/index.ts";
export type { Divergence } from "./trace/divergence.ts";
export { createRecording } from "./trace/recording.ts";
export type { Call as ProgramCall, SourceLine } from "./contract/call.ts";
export type { Replay } from "./trace/replay.ts";
export type { StateChange, States } from "./trace/state-recording.ts";
export type { LoadedTrace } from "./trace/load-trace.ts";
export { createTraceHash } from "./trace/trace-hash.ts";
export { faultKinds } from "./world/faults/index.ts";
export type { MachineEnv, NetworkPort } from "./world/machines/machine-env.ts";
