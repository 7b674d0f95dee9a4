import { HistoryProblem } from "../engine/check/formats/history-problem.ts";
import type { Automaton } from "../engine/check/model-search/automaton.ts";
import { modelByName, models } from "../engine/check/models/index.ts";
import type { Model } from "../engine/check/models/model.ts";
import { isSubjectFile, SubjectFileError } from "../engine/contract/subject-file.ts";
import { didYouMean, oneOf } from "../engine/text/suggest.ts";
import { loadSubjectModule } from "../engine/registry/load-module.ts";
import { asUsageError, UsageError } from "./usage-error.ts";
import { describeError } from "../engine/text/describe-error.ts";

/**
 * Resolves `--model` to a built-in model, or to a file's `model` or default export. @throws UsageError if
 * there is none
 */
export async function modelNamed(name: string): Promise<Model> {
  if (isSubjectFile(name)) {
    const module = await asUsageError(SubjectFileError, () => loadSubjectModule(name), "--model ");
    return guarded(name, modelIn(name, module));
  }
  const known = modelByName(name);
  if (known !== undefined) return known;
  const names = models.map((model) => model.name);
  const expected = `expected ${oneOf("models", names)}, or the file of one, got "${name}"`;
  throw new UsageError(`--model: ${expected}${didYouMean(name, names)}`);
}

function modelIn(file: string, module: { readonly model?: unknown; readonly default?: unknown }): Model {
  const exported = module.model ?? module.default;
  if (isModel(exported)) return exported;
  const advice = 'write "export const model = defineModel({ ... })", with defineModel of cache-sim/system';
  const problem = exported === undefined ? "it exports no model" : "its model is not made by defineModel";
  throw new UsageError(`--model ${file}: ${problem}: ${advice}`);
}

/** Checks for properties that only `defineModel` adds. */
function isModel(value: unknown): value is Model {
  if (typeof value !== "object" || value === null) return false;
  return "start" in value && typeof value.start === "function" && "prepare" in value && "names" in value;
}

/**
 * Wraps a user's model so that its exceptions are attributed to its file, rather than to the history or to
 * this tool.
 */
function guarded(file: string, model: Model): Model {
  const attempt = <T>(work: () => T): T => {
    try {
      return work();
    } catch (error) {
      if (error instanceof HistoryProblem) throw error;
      throw new HistoryProblem(0, `the model of ${file} threw ${describeError(error)}`);
    }
  };
  return {
    ...model,
    prepare: (operation, dialect) => attempt(() => model.prepare(operation, dialect)),
    start(initial): Automaton {
      const automaton = attempt(() => model.start(initial));
      return {
        ...automaton,
        step: (state, call) => attempt(() => automaton.step(state, call)),
      };
    },
  };
}
