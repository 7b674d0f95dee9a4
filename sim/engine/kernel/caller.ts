export interface Caller {
  /** The nearest frame that belongs neither to Node nor to the kernel, as `file:line:column`. */
  readonly where: string;
  /** False if the call passed through Node's own code. */
  readonly isDirect: boolean;
}

/**
 * How many stack frames to capture. The limit is generous because Node may add many frames of its own, for
 * example when it writes output.
 */
const FRAMES_MAX = 50;
export const OWN_FRAME = /\/kernel\/(?:caller|guards?|tripwire)\.[jt]s[:?]/;
export const PLACE = /\(?((?:node:|file:\/\/|\/|[A-Za-z]:\\).*:\d+:\d+)\)?$/;
/**
 * Matches the frames of console output and stack formatting. Their use of real time or files cannot affect a
 * run.
 */
const BYSTANDER = /\(node:internal\/console\/|\bprepareStackTrace\b/;

/** @returns null if Node itself made the call, or the call only serves console output or stack formatting */
export function findCaller(): Caller | null {
  const frames = captureStack()
    .split("\n")
    .slice(1)
    .map((line) => line.trim());
  if (frames.some((frame) => BYSTANDER.test(frame))) return null;
  let isDirect = true;
  for (const frame of frames) {
    const place = PLACE.exec(frame)?.[1];
    if (place === undefined || OWN_FRAME.test(place)) continue;
    if (!place.startsWith("node:")) return { where: place, isDirect };
    isDirect = false;
  }
  return isDirect ? { where: "an unknown place", isDirect } : null;
}

export function placeOfCaller(callee: (...args: never[]) => unknown): string {
  const captured: { stack?: string } = {};
  Error.captureStackTrace(captured, callee);
  const frames = (captured.stack ?? "").split("\n").map((line) => PLACE.exec(line.trim())?.[1]);
  return frames.find((place) => place !== undefined && !place.startsWith("node:")) ?? "an unknown place";
}

export function captureStack(): string {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = FRAMES_MAX;
  try {
    return new Error("only for its stack").stack ?? "";
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}
