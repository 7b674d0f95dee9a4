import { type OutputFormat, outputFormats } from "../../campaign/report/campaign/output-formats.ts";
import { alternatives, didYouMean } from "../../engine/text/suggest.ts";

/** A report format and its destination file, where "-" means standard output. */
export interface ReportOutput {
  readonly format: OutputFormat;
  readonly file: string;
}

/** Parses the value of `--output`, such as "junit=reports/junit.xml". */
export function parseOutput(input: string): ReportOutput {
  const at = input.indexOf("=");
  const name = at < 0 ? input : input.slice(0, at);
  const format = outputFormats.find((candidate) => candidate === name);
  if (format === undefined) {
    throw new Error(
      `expected FORMAT=FILE with one of ${alternatives(outputFormats)}${didYouMean(name, outputFormats)}`,
    );
  }
  const file = input.slice(at + 1);
  if (at < 0 || file === "")
    throw new Error(`expected the file as well: ${name}=FILE, or ${name}=- to print it`);
  return { format, file };
}
