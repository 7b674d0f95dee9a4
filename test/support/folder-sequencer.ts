import { relative, sep } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** These tests start many processes or force garbage collections. Both cost more as the heap grows. */
const EARLY =
  /^test\/(?:package\/|docs\/|(?:cli|services\/plugin)\/(?:ci-|install-|platforms|recorded-)|cache\/simulated\/shared-in-run)/;

/**
 * Some tests in these folders load a user's module. On Node.js 20, every later import then goes through the
 * thread of the module hooks.
 */
const LATE =
  /^test\/(?:cache\/simulated|campaign|cli|engine\/registry|experiments|services\/plugin|verdicts)\//;

/** These start first, so that no worker is left alone with one of them at the end. */
const LONGEST = /\/test\/(?:conformance\/(?:scenarios|regressions)\.slow|determinism\/no-residue\.nightly)\./;

function stageOf(path: string): number {
  if (EARLY.test(path)) return 0;
  return LATE.test(path) ? 2 : 1;
}

/**
 * Runs the short test files folder by folder. Neighbours use the same functions, whose optimized code V8
 * would discard if unrelated files ran in between. The order only saves time, and no test may depend on it.
 */
export class FolderSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isShort = ({ project }: TestSpecification): boolean => project.name === "short";
    const short = files
      .filter(isShort)
      .map((file) => ({ file, path: relative(this.ctx.config.root, file.moduleId).replaceAll(sep, "/") }))
      .toSorted((a, b) => stageOf(a.path) - stageOf(b.path) || (a.path < b.path ? -1 : 1))
      .map(({ file }) => file);
    const others = await super.sort(files.filter((file) => !isShort(file)));
    const isLongest = ({ moduleId }: TestSpecification): boolean => LONGEST.test(moduleId);
    return [...others.filter(isLongest), ...others.filter((file) => !isLongest(file)), ...short];
  }
}
