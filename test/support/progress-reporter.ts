import { DefaultReporter, type TestModule, type TestSpecification } from "vitest/node";

const ERROR_CHARACTERS_MAX = 3000;

/**
 * Prints failures and the summary, but no line for a file that passes. A terminal shows Vitest's live
 * progress, and a log gets ten lines of it.
 */
export class ProgressReporter extends DefaultReporter {
  #fileCount = 0;
  #doneCount = 0;

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files);
    this.#fileCount = files.length;
    this.#doneCount = 0;
  }

  /** Ends a log with the totals on one line without colours, for CI services that read it. */
  override onTestRunEnd(...results: Parameters<DefaultReporter["onTestRunEnd"]>): void {
    super.onTestRunEnd(...results);
    if (this.isTTY) return;
    const totals = (["passed", "failed", "skipped"] as const).map(
      (state) => `${results[0].flatMap((file) => [...file.children.allTests(state)]).length} ${state}`,
    );
    this.log(totals.join(", "));
  }

  protected override printTestModule(file: TestModule): void {
    if (this.#fileCount === 1) super.printTestModule(file);
    else if (file.state() === "failed") this.#printFailures(file);
    if (++this.#doneCount % Math.ceil(this.#fileCount / 10) === 0 && !this.isTTY)
      this.log(`${this.#doneCount} of ${this.#fileCount} test files`);
  }

  /** Vitest prints errors only at the end, which an interrupted run never reaches. */
  #printFailures(file: TestModule): void {
    const failures = [
      {
        name: "outside of a test",
        errors: [file, ...file.children.allSuites()].flatMap((each) => each.errors()),
      },
      ...[...file.children.allTests("failed")].map((test) => ({
        name: test.fullName,
        errors: test.result().errors ?? [],
      })),
    ];
    for (const { name, errors } of failures)
      for (const { message, diff = "" } of errors)
        this.log(
          `× ${file.relativeModuleId} > ${name}\n${`${message}\n${String(diff)}`.slice(0, ERROR_CHARACTERS_MAX)}`,
        );
  }
}
