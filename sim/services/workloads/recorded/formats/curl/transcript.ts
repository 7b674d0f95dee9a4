/** What a shell's reader has found: the requests of each `curl` command, and each line that it could not read. */
import { countWhile } from "../../../../../engine/kernel/collections.ts";
import { createUnknowns, type RecordedRequest } from "../recorded-request.ts";
import { NotUnderstood, type ReadFile } from "./options.ts";
import { requestsOf } from "./requests.ts";

export interface LeftOut {
  /** Such as `line 3`. */
  readonly place: string;
  /** It shows no value of the script. */
  readonly problem: string;
}

const LOST_CONTINUATION =
  "the command's options are on the next line, but this line has no valid line continuation";

export class Transcript {
  readonly requests: RecordedRequest[] = [];
  readonly leftOut: LeftOut[] = [];
  /** The same number for the same name. */
  readonly unknown = createUnknowns();
  private outputCount = 0;
  /** Undefined unless the last command was `curl`. */
  private last: { readonly place: string; readonly countBefore: number } | undefined;

  /** Stands for what a program prints. */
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

  /** A program other than `curl`. It is named if it may send a request, or if it is the rest of the command before it. */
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

/** @returns the place of an offset, such as `line 3` */
export function placesIn(text: string): (offset: number) => string {
  const ends = [...text.matchAll(/\n/g)].map(({ index }) => index);
  return (offset) => `line ${countWhile(ends, (end) => end < offset) + 1}`;
}
