/**
 * Counts how often one run executes each location in the user's source files. Loaded only for coverage or a
 * `CodeWatch`.
 */
import { originalPlaces } from "../calls/source-maps.ts";
import {
  type CodePoint,
  comparePoints,
  type FileCoverage,
  mergeCoverage,
} from "../../engine/contract/code-coverage.ts";
import { counting } from "../nodejs/program/counting.ts";
import { inTypeScript } from "../nodejs/program/places.ts";
import { projectFiles } from "../nodejs/program/resolve/module-files.ts";
import { isInstalled } from "../nodejs/program/resolve/packages.ts";
import { type Instrumented, withoutCounters } from "../../engine/instrument/counters.ts";
import { addCounters } from "../nodejs/program/transform/counters.ts";
import { cached } from "../../engine/files/disk-cache.ts";
import { memoized, sumOf } from "../../engine/kernel/collections.ts";
import { replaceMethod } from "../nodejs/replacement.ts";
import type { CodeWatch } from "./changes/code-watch.ts";
import { commandFolder, isOfSimulator, relative } from "../nodejs/host/paths.ts";

interface Source extends Omit<FileCoverage, "counts"> {
  /** The counter index of each entry in `points`. */
  readonly counters: readonly number[];
}

const sourcesByModule = new WeakMap<Instrumented, readonly Source[]>();

let watching: CodeWatch | undefined;

/**
 * Strips coverage counters from `Function.prototype.toString`, because programs send function source to
 * workers and databases.
 */
const plainText = replaceMethod<(this: unknown) => string>(Function.prototype, "toString", (original) => {
  const own: typeof original = new Proxy(original, {
    apply(_, self) {
      const text = original.call(self === own ? original : self);
      const plain = withoutCounters(text);
      if (plain.length < text.length) watching?.quoted(text);
      return plain;
    },
  });
  return own;
});

export interface CodeCounter {
  /** Returns the coverage so far. Empty unless `covers` is set. */
  coverage(): FileCoverage[];
  end(): void;
}

export function countCode(machineFile: string, covers: boolean, watch?: CodeWatch): CodeCounter {
  /** Each instrumented module, with one counter array for every process that loaded it. */
  const modules = new Map<Instrumented, { readonly file: string; readonly all: Float64Array[] }>();
  watching = watch;
  const leftOut = projectFiles.realPath(machineFile);
  plainText.install();
  counting.active = {
    instrument: (file, text) =>
      file === leftOut || isOfSimulator(file) ? null : cached(["counters", text], () => addCounters(text)),
    countersOf(file, module) {
      const counts = new Float64Array(module.points.length);
      if (covers) memoized(modules, module, () => ({ file, all: [] })).all.push(counts);
      watch?.evaluated(file, module, counts);
      return counts;
    },
  };
  return {
    end() {
      counting.active = null;
      watching = undefined;
      plainText.remove();
    },
    coverage: () =>
      mergeCoverage(
        [...modules].flatMap(([module, { file, all }]) => {
          const sources = memoized(sourcesByModule, module, () => sourcesOf(file, module));
          return sources.map(({ counters, ...source }) => ({
            ...source,
            counts: counters.map((at) => sumOf(all, (counts) => counts[at] ?? 0)),
          }));
        }),
      ),
  };
}

/**
 * Maps a module's counters to its original source files, of which a bundle has several. Compiler-generated
 * code is dropped.
 */
function sourcesOf(compiled: string, module: Instrumented): Source[] {
  const placeOf = originalPlaces(compiled, "same line");
  const placed = module.points.flatMap(([kind, row, offset, name], counter) => {
    const written = inTypeScript(compiled, [row, offset]);
    if (written === null) return [];
    const { file, line, column } = placeOf(...written);
    return [{ file, counter, point: [kind, line, column, name] as CodePoint }];
  });
  const isMapped = placed.some(({ file }) => file !== compiled);
  const sources = new Map<string, { file: string; points: CodePoint[]; counters: number[] }>();
  for (const { file, counter, point } of placed.sort((a, b) => comparePoints(a.point, b.point))) {
    if (isInstalled(file) || (isMapped && file === compiled)) continue;
    const source = memoized(sources, file, () => ({
      file: relative(commandFolder(), file),
      points: [],
      counters: [],
    }));
    const last = source.points.at(-1);
    if (last !== undefined && comparePoints(last, point) === 0) continue;
    source.points.push(point);
    source.counters.push(counter);
  }
  return [...sources.values()];
}
