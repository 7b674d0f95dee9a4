/** Finds the lines of an instrumented policy in call stacks. */
import type { SourcePlace } from "../contract/source-trace.ts";
import { unguarded } from "../kernel/guard.ts";
import type { RecordedCode } from "./recorded-code.ts";

type Sites = readonly NodeJS.CallSite[];

const FRAMES_MAX = 40;

/** The policy's frames on the present stack, innermost first. */
export function policyFrames(code: RecordedCode): SourcePlace[] {
  const sites = unguarded(() => {
    const restore = formatStacks((_error, all) => all);
    const all = new Error("only for its stack").stack as unknown as Sites;
    restore();
    return all;
  });
  return placesOfSites(code, sites);
}

export function placesOfSites(code: RecordedCode, sites: Sites): SourcePlace[] {
  return sites
    .filter((site) => !site.isAsync())
    .map((site) =>
      code.placeOf(site.getFileName() ?? "", site.getLineNumber() ?? 0, site.getColumnNumber() ?? 0),
    )
    .filter((place) => place !== undefined);
}

/** Reports each error whose stack is read while `work` runs. */
export function withCallSites<Result>(
  onError: (error: Error, sites: Sites) => void,
  work: () => Promise<Result>,
): Promise<Result> {
  const restore = formatStacks((error, sites) => {
    onError(error, sites);
    return [error, ...sites].map(String).join("\n    at ");
  });
  return work().finally(restore);
}

function formatStacks(format: (error: Error, sites: Sites) => unknown): () => void {
  const { stackTraceLimit } = Error;
  const prepareStackTrace: unknown = Reflect.get(Error, "prepareStackTrace");
  Object.assign(Error, { prepareStackTrace: format, stackTraceLimit: FRAMES_MAX });
  return () => void Object.assign(Error, { prepareStackTrace, stackTraceLimit });
}
