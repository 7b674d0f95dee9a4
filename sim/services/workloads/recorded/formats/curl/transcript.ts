/**
 * Collects a shell parser's results: the requests of each `curl` command, and the lines that could not be
 * parsed.
 */
import { countWhile } from "../../../../../engine/kernel/collections.ts";
import { createUnknowns, type RecordedRequest } from "../recorded-request.ts";
import { NotUnderstood, type ReadFile } from "./options.ts";
import { requestsOf } from "./requests.ts";

export interface LeftOut {
  /** The source location, such as `line 3`. */
  readonly place: string;
  /** The message, which never quotes values from the script. */
  readonly problem: string;
}

const LOST_CONTINUATION =
  "the command's options are on the next line, but this line has no valid line continuation";

export class Transcript {
  readonly requests: RecordedRequest[] = [];
  readonly leftOut: LeftOut[] = [];
  /** Returns the placeholder number for an unknown variable. The same name always gets the same number. */
  readonly unknown = createUnknowns();
  private outputCount = 0;
  /** The previous command, if it was `curl`. */
  private last: { readonly place: string; readonly countBefore: number } | undefined;

  /** Returns a new placeholder for a program's unknown output. */
  readonly output = (): string => this.unknown(`output ${this.outputCount++}`);

  curl(place: string, args: readonly string[], read: ReadFile): void {
    this.last = { place, countBefore: this.requests.length };
    try {
      for (const request of requestsOf(args, read)) this.requests.push(request);
    } catch (error) {
      if (!(error instanceof NotUnderstood)) throw error;
      this.leaveOut(place, error.message);
    }
  }

  leaveOut(place: string, problem: string): void {
    this.leftOut.push({ place, problem });
  }

  /**
   * Handles a command other than `curl`. Reports it if it may send a request, or looks like the rest of the
   * previous command.
   */
  other(place: string, [name = "", ...args]: readonly string[]): void {
    if (/^(?:--?|[–—])[a-z]/i.test(name) && this.last !== undefined) {
      this.requests.length = this.last.countBefore;
      this.leaveOut(this.last.place, LOST_CONTINUATION);
    } else if (args.some(isCurl) || [name, ...args].some((word) => /\bcurl(?:\.exe)?\s+\S/i.test(word)))
      this.leaveOut(place, "curl is an argument of another command: call it directly");
    else if ([name, ...args].some((word) => /^https?:\/\//i.test(word)))
      this.leaveOut(place, "the command has a URL, but only curl is read");
    this.last = undefined;
  }
}

export const isCurl = (word: string): boolean => /(?:^|[\\/])curl(?:\.exe)?$/i.test(word);

/** Returns a function that maps an offset to a location such as `line 3`. */
export function placesIn(text: string): (offset: number) => string {
  const ends = [...text.matchAll(/\n/g)].map(({ index }) => index);
  return (offset) => `line ${countWhile(ends, (end) => end < offset) + 1}`;
}
