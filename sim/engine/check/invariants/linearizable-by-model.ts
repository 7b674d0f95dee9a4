import type { Data, Operation } from "../../contract/history.ts";
import type { Invariant, RunRecord } from "../../contract/invariant.ts";
import { checkHistory } from "../check-history.ts";
import type { Dialect } from "../formats/dialect.ts";
import { recordedRun } from "../formats/recorded-run.ts";
import type { Model } from "../models/model.ts";
import { defineInvariant } from "../counterexample.ts";

/** Simulated histories are exact: a read of null means absent, and a failed operation had no effect. */
const DIALECT: Dialect = { nilRead: "absent", failedCas: "ignored", initial: {} };

/** Thrown when a search runs out of budget. The history must be reported as neither correct nor violating. */
export class UndecidedError extends Error {
  override readonly name = "UndecidedError";
}

/**
 * Every key is linearizable with respect to a sequential model: each operation can be assigned an instant
 * between its call and its return so that the model explains every response. A failed operation has no
 * effect. An indeterminate one takes effect at any time after its call, or never.
 *
 * @param initial the initial value of each object; defaults to that of the model
 */
export function createLinearizableByModel(model: Model, initial?: Data): Invariant {
  return defineInvariant({
    name: "linearizable",
    isPrefixClosed: true,
    decidedBy: "history",
    summary: `Every key behaves as one ${model.name}, as if the operations ran one at a time.`,
    check(run) {
      const { history } = run;
      const report = checkHistory(recordedRun(run), { model, dialect: DIALECT, initial });
      return report.findings.map(({ verdict, key, summary, operations: certificate, notes }) => {
        if (verdict === "unknown") throw new UndecidedError(`key ${key ?? ""}: ${summary}`);
        return {
          key,
          summary: withNames(summary, history),
          operations: certificate.map(({ line }) => history[line - 1] as Operation),
          notes,
        };
      });
    },
  });
}

/** Replaces "of line N" in a finding with the id of the operation, because a simulated run has no file. */
function withNames(summary: string, history: RunRecord["history"]): string {
  return summary.replaceAll(/\bof line (\d+)\b/g, (_match, line: string) => {
    return history[Number(line) - 1]?.id ?? `of line ${line}`;
  });
}
