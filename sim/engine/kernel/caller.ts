/** The calling code, as far as the stack shows it. */
export interface Caller {
  /** The nearest code that belongs neither to Node nor to the kernel, as `file:line:column`. */
  readonly where: string;
  /** False if code of Node is in between. */
  readonly isDirect: boolean;
}

/** Node may add many frames of its own, for example when it writes output. */
const FRAMES_MAX = 50;
export const OWN_FRAME = /\/kernel\/(?:caller|guards?|tripwire)\.[jt]s[:?]/;
export const PLACE = /\(?((?:node:|file:\/\/|\/|[A-Za-z]:\\).*:\d+:\d+)\)?$/;
/** Printing returns nothing, and only people read stacks. What these two need cannot change a run. */
const BYSTANDER = /\(node:internal\/console\/|\bprepareStackTrace\b/;

/** @returns null if the call serves no code of the program: Node itself made it, or it only prints something */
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

/** The place from which the running function was called. */
export function placeOfCaller(callee: (...args: never[]) => unknown): string {
  const captured: { stack?: string } = {};
  Error.captureStackTrace(captured, callee);
  const frames = (captured.stack ?? "").split("\n").map((line) => PLACE.exec(line.trim())?.[1]);
  return frames.find((place) => place !== undefined && !place.startsWith("node:")) ?? "an unknown place";
}

function captureStack(): string {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = FRAMES_MAX;
  try {
    return new Error("only for its stack").stack ?? "";
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}
