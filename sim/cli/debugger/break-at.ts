/**
 * Pauses the debugger at an event. Events are recorded inside the simulator, whose stack frames are of no use
 * to the user. So this sets a breakpoint on every line of user code once the event occurs, and removes them
 * at the first hit. If time advances or another machine acts first, the run pauses at that point.
 */
import { type Debugger, Session } from "node:inspector";
import { packageFile } from "../../engine/files/package-files.ts";
import type { TraceEvent, TraceSink } from "../../engine/kernel/trace-sink.ts";
import type { BreakPlace } from "../routes/replay.ts";
import { pause } from "./pause.ts";

/**
 * A trace sink that pauses the debugger. `end` pauses it if the run finishes before any user code has hit a
 * breakpoint.
 */
type Stop = TraceSink & { end(): void };

export function breakAt(place: BreakPlace): Stop {
  return typeof place === "number" ? atEvent(place) : atTime(place.timeUs);
}

/** Pauses at the first statement of user code that runs at or after this time. */
function atTime(fromUs: number): Stop {
  const lines = createLineBreakpoints();
  let hasBegun = false;
  return {
    event() {},
    step({ timeUs }) {
      if (hasBegun || timeUs < fromUs) return;
      lines.set();
      hasBegun = lines.areSet();
    },
    end() {
      if (!hasBegun || lines.areSet()) pause("end", `None of your code has run since ${fromUs / 1000} ms.`);
    },
  };
}

function atEvent(index: number): Stop {
  const lines = createLineBreakpoints();
  let reached: TraceEvent | null = null;
  function pauseAt(event: TraceEvent): void {
    lines.clear();
    pause(`event-${index}`, `Event ${index} runs none of your code.\n${JSON.stringify(event, null, 2)}`);
  }
  return {
    event(event) {
      if (event.index === index) {
        reached = event;
        if (event.machine !== null) lines.set();
        if (!lines.areSet()) pauseAt(event);
      } else if (reached !== null && lines.areSet() && event.machine !== reached.machine) pauseAt(reached);
    },
    step({ timeUs }) {
      if (reached !== null && lines.areSet() && timeUs > reached.timeUs) pauseAt(reached);
    },
    end() {
      if (reached !== null && lines.areSet()) pauseAt(reached);
    },
  };
}

/**
 * Manages breakpoints on every line of user code. An inspector session in this thread responds synchronously,
 * and its breakpoints also pause external debuggers. Any pause clears them.
 */
function createLineBreakpoints(): { set(): void; clear(): void; areSet(): boolean } {
  const session = new Session();
  const scripts: Debugger.ScriptParsedEventDataType[] = [];
  const ids: string[] = [];
  const ours = ["dist/", "bin/"].map((folder) => packageFile(folder).href);
  function clear(): void {
    for (const breakpointId of ids.splice(0)) session.post("Debugger.removeBreakpoint", { breakpointId });
  }
  function setIn({ scriptId, endLine }: Debugger.ScriptParsedEventDataType): void {
    // Skip the first and last lines, which contain the module loader's wrapper.
    for (let lineNumber = 1; lineNumber < endLine - 1; lineNumber++) {
      const range = { start: { scriptId, lineNumber }, end: { scriptId, lineNumber: lineNumber + 1 } };
      let locations: readonly Debugger.Location[] = [];
      session.post("Debugger.getPossibleBreakpoints", range, (error, found) => {
        if (error === null) ({ locations } = found as Debugger.GetPossibleBreakpointsReturnType);
      });
      for (const location of locations) {
        session.post("Debugger.setBreakpoint", { location }, (error, made) => {
          if (error === null) ids.push(made.breakpointId);
        });
      }
    }
  }
  session.connect();
  session.on("Debugger.scriptParsed", ({ params: script }) => {
    const { url } = script;
    // Accept plain paths too: on Windows, Node.js does not convert a simulated program's path to a URL.
    if (!/^(?:file:|\/)/.test(url) || url.includes("/node_modules/")) return;
    if (!ours.some((folder) => url.startsWith(folder))) scripts.push(script);
  });
  session.on("Debugger.paused", clear);
  session.post("Debugger.enable");
  return { set: () => scripts.forEach(setIn), clear, areSet: () => ids.length > 0 };
}
