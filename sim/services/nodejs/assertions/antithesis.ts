/**
 * Reads the JSON lines that programs write to `$ANTITHESIS_OUTPUT_DIR/sdk.jsonl`, in the format of
 * Antithesis's fallback SDK: https://antithesis.com/docs/reference/sdk/fallback/assert/
 */
import { StringDecoder } from "node:string_decoder";
import { z } from "zod";
import { tryJson } from "../../../engine/text/try-json.ts";
import { statusOf } from "../../../engine/run/assertions/reporter.ts";
import type { ReportSink } from "../program-instance.ts";

export const OUTPUT_VARIABLE = "ANTITHESIS_OUTPUT_DIR";
export const OUTPUT_FOLDER = "/antithesis";
export const CAPTURE_FILE = "sdk.jsonl";

/** Only `antithesis_assert` is read. Lines with other keys, such as lifecycle events, are ignored. */
const lineSchema = z.object({
  antithesis_assert: z
    .object({
      hit: z.boolean(),
      must_hit: z.boolean(),
      assert_type: z.enum(["always", "sometimes", "reachability"]),
      condition: z.boolean(),
      message: z.string(),
      id: z.string().optional(),
      location: z.object({ file: z.string(), begin_line: z.number() }).partial().nullish(),
      details: z.unknown().optional(),
    })
    .optional(),
});

/** @returns a function that consumes one process's output, in chunks of any size */
export function createCapture(reporter: ReportSink): (bytes: Uint8Array) => void {
  const decoder = new StringDecoder();
  let rest = "";
  return (bytes) => {
    const lines = decoder.write(Buffer.from(bytes)).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    // Accept complete JSON without a trailing newline. Otherwise a failed assertion on the last line would be
    // missed.
    if (rest.endsWith("}") && tryJson(rest) !== undefined) {
      lines.push(rest);
      rest = "";
    }
    for (const line of lines) if (line.trim() !== "") readLine(line, reporter);
  };
}

function readLine(line: string, reporter: ReportSink): void {
  const { data, error } = lineSchema.safeParse(tryJson(line));
  const [issue] = error?.issues ?? [];
  if (issue !== undefined) {
    const problem =
      issue.path.length === 0 ? "write one JSON object a line" : `${issue.path.join(".")}: ${issue.message}`;
    reporter.report("always", `a line of ${CAPTURE_FILE} cannot be read: ${problem}`, "failed", line);
  }
  const assertion = data?.antithesis_assert;
  if (assertion === undefined) return;
  const { hit, must_hit, assert_type, condition, message, id = message, location, details } = assertion;
  const kind = assert_type !== "reachability" ? assert_type : must_hit ? "reachable" : "unreachable";
  const name = id === message ? message : `${message} [${id}]`;
  const { file = "", begin_line = 0 } = location ?? {};
  const locate = (): string | undefined => (file === "" ? undefined : `${file}:${begin_line}`);
  if (hit) reporter.report(kind, name, statusOf(kind, condition), details ?? undefined, locate);
  else if (must_hit) reporter.report(kind, name, "declared");
}
