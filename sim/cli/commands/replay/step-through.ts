import { emitKeypressEvents } from "node:readline";
import type { Violation } from "../../../engine/contract/invariant.ts";
import { createStepper, type Stepper } from "../../../campaign/report/run/stepper.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { type CliProcess, pageFor } from "../../context.ts";
import { UsageError } from "../../usage-error.ts";

/** Escape sequence that clears the screen and moves the cursor to its upper left corner. */
const CLEAR = "\u001b[2J\u001b[H";
const [ENTER, LEAVE] = ["\u001b[?1049h\u001b[?25l", "\u001b[?25h\u001b[?1049l"];

/**
 * Throws a UsageError unless the terminal is interactive, which `--step` needs. Called before the run starts.
 */
export function requireTerminal({ stdin, stdout }: CliProcess): void {
  if (stdin.isTTY && stdout.isTTY) return;
  throw new UsageError(
    "--step needs an interactive terminal; --around EVENT and --state MACHINE@EVENT print to a file or a pipe",
  );
}

export async function stepThrough(
  process: CliProcess,
  replayed: Replay,
  whyExpected: (violation: Violation) => string | null,
): Promise<void> {
  const { stdin, stdout } = process;
  let stepper: Stepper = createStepper(replayed, whyExpected);
  const draw = (): void => {
    // Use the exact screen width, because a wrapped line would scroll other lines off the screen.
    const { style, width } = pageFor(stdout, process.env);
    const page = { style, width: stdout.columns > 0 ? stdout.columns : width };
    stdout.write(CLEAR + stepper.screen(page, (stdout.rows || 24) - 1).join("\r\n"));
  };
  emitKeypressEvents(stdin);
  stdin.setRawMode(true);
  stdin.resume();
  stdout.write(ENTER);
  stdout.on("resize", draw);
  draw();
  try {
    await new Promise<void>((resolve) => {
      stdin.on("keypress", (text: string | undefined, key: { name?: string; ctrl?: boolean }) => {
        const isInterrupt = key.ctrl === true && (key.name === "c" || key.name === "d");
        const name = text !== undefined && /^[\x20-\x7e]$/.test(text) ? text : (key.name ?? "");
        const next = isInterrupt ? null : stepper.press(name);
        if (next === null) {
          resolve();
          return;
        }
        stepper = next;
        draw();
      });
    });
  } finally {
    stdin.removeAllListeners("keypress");
    stdout.off("resize", draw);
    stdin.setRawMode(false);
    stdin.pause();
    stdout.write(LEAVE);
  }
}
