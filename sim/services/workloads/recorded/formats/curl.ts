/**
 * Parses `curl` commands for bash, cmd or PowerShell, whether copied from a browser or written by hand.
 * Nothing is executed. A command that cannot be parsed completely is left out and reported.
 */
import { plainText } from "@phyxius/text";
import { WorkloadError } from "../../generated-workload.ts";
import { readBash } from "./curl/bash.ts";
import { readCmd } from "./curl/cmd.ts";
import type { ReadFile } from "./curl/options.ts";
import { withoutProse } from "./curl/pasted.ts";
import { readPowerShell } from "./curl/powershell.ts";
import { Transcript } from "./curl/transcript.ts";
import type { RecordedRequest } from "./recorded-request.ts";

export interface CurlScript {
  readonly requests: RecordedRequest[];
  /**
   * Parse problems, such as `line 3: the option --digest is not supported`. They never quote values from the
   * script.
   */
  readonly leftOut: string[];
}

/** Detects the shell by syntax that is unique to it. */
const CMD = /^@echo off|^set "?\w+=|^.*\bcurl(?:\.exe)?(?: .*)? \^(?:"|[^\S\n]*$)|^ *curl.* "\{ *""\w/im;
const POWERSHELL =
  /^[^#`\n]*\bcurl(?:\.exe)?(?: [^`\n]*)?(?: `[^\S\n]*$|`"\w+`"| --% )|^ *\$[\w:]+ *= *\S|^.*\bcurl\.exe .*(?:\$env:|'[[{]+ *\\")/im;

/**
 * A variable that the script does not set to a constant is assumed to hold a value from an earlier response.
 *
 * @param readFile reads the files that the commands refer to
 * @throws WorkloadError if the text is not a valid script
 */
export function readCurl(text: string, readFile: ReadFile = () => undefined): CurlScript {
  const script = withoutProse(plainText(text));
  const transcript = new Transcript();
  const read = /^#!.*\b(?:ba|da|z)?sh\b/.test(script)
    ? readBash
    : CMD.test(script)
      ? readCmd
      : POWERSHELL.test(script)
        ? readPowerShell
        : readBash;
  read(script, transcript, readFile);
  const places = new Map<string, Set<string>>();
  for (const { place, problem } of transcript.leftOut)
    places.set(problem, (places.get(problem) ?? new Set()).add(place));
  return {
    requests: transcript.requests,
    leftOut: [...places].map(([problem, all]) => `${[...all].join(", ")}: ${problem}`),
  };
}

/** @throws WorkloadError unless all of the text is understood */
export function parseCurl(text: string, readFile?: ReadFile): RecordedRequest[] {
  const { requests, leftOut } = readCurl(text, readFile);
  if (leftOut.length > 0) throw new WorkloadError(leftOut.join("; "));
  return requests;
}
