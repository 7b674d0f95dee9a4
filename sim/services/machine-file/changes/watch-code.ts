/** Reports to a `CodeUse` which modules a run's programs load and which requests they receive. */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { dataFiles } from "../../nodejs/files/project-files.ts";
import type { Instrumented } from "../../../engine/instrument/counters.ts";
import { runningInstance } from "../../nodejs/program-instance.ts";
import type { CodeUse } from "./code-use.ts";
import type { CodeWatch } from "./code-watch.ts";
import { idsOf, type ModuleIds } from "./function-ids.ts";

interface Known extends Omit<ModuleIds, "functions"> {
  readonly file: string;
  readonly functions: ReadonlyMap<number, string>;
}

const knownModules = new WeakMap<Instrumented, Known>();

function knownOf(file: string, module: Instrumented): Known {
  const { functions, ...ids } = idsOf(file);
  const counters = [...module.points.entries()]
    .filter(([, [kind]]) => kind === "function")
    .sort(([, a], [, b]) => a[1] - b[1] || a[2] - b[2]);
  if (counters.length !== functions.length)
    throw new RangeError(`${file} has ${functions.length} functions, and ${counters.length} of them count`);
  return { ...ids, file, functions: new Map(counters.map(([at], nth) => [at, functions[nth] as string])) };
}

export interface UseWatch extends CodeWatch {
  /**
   * Returns the current ids in `CodeUse.shared`, plus whole-file ids for modules that were also read as data.
   */
  shared(): string[];
}

export function watchCode(use: CodeUse): UseWatch {
  const modules = new Map<Instrumented, Known>();
  const quotes = new Set<string>();
  return {
    evaluated(file, module, counts) {
      const known = knownModules.get(module) ?? knownOf(file, module);
      knownModules.set(module, known);
      modules.set(module, known);
      const instance = runningInstance();
      use.shared.add(known.outside);
      // Modules that the machine file imports also run outside the simulation, so any edit to them counts.
      if (instance === null || instance.machine.id === CLIENTS) use.shared.add(known.whole);
      use.evaluated({ functions: known.functions, counts, isOver: () => instance?.isOver === true });
    },
    // Called when a function's source is read. It may then run unobserved, as in a database, so every request
    // depends on it.
    quoted(text) {
      if (quotes.has(text)) return;
      quotes.add(text);
      const counters = [...text.matchAll(/\.counts\[(\d+)\]\+\+/g)].map(([, at]) => Number(at));
      // Find the modules that contain this source. If none does, as when an ES module was transformed again,
      // use them all.
      const exact = counters.length === 0 ? [] : [...modules].filter(([{ code }]) => code.includes(text));
      for (const [, { functions }] of exact.length > 0 ? exact : modules)
        for (const id of counters.flatMap((at) => functions.get(at) ?? [])) use.shared.add(id);
    },
    watched: (driver) => ({
      ...driver,
      send(request, machine) {
        const sent = driver.send(request, machine);
        use.sent(request, sent);
        return sent;
      },
    }),
    shared() {
      for (const { file, whole } of modules.values()) if (dataFiles.has(file)) use.shared.add(whole);
      return [...use.shared];
    },
  };
}
