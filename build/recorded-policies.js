// Bundles a second copy of the built-in policies, with the instrumentation that a user's policy gets for
// experiments. Only explanations and HTML reports load it. It has the policies' source text, which the
// package otherwise lacks.
import { rmSync } from "node:fs";
import { relative, resolve, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { keepOnlyLines } from "./source-maps.js";

const OUTPUT = "dist/bundle/recorded-policies.js";
const ENTRY = "\0recorded-policies";
const FILES = "\0recorded-files";

const pathText = (file) => JSON.stringify(resolve(file));

/** A build for the package has no transpiled files, so the instrumenter is bundled just for this. */
async function loadInstrumenter(bundleSources) {
  const folder = "dist/instrumenter";
  const names = ["probes", "functions", "source-tree"];
  const input = names.map((name) => `sim/engine/instrument/${name}.ts`);
  await bundleSources({ input, platform: "node", output: { dir: folder } });
  const modules = await Promise.all(names.map((name) => import(pathToFileURL(`${folder}/${name}.js`).href)));
  rmSync(folder, { recursive: true });
  return Object.assign({}, ...modules);
}

/** Call this once the parser is bundled. */
export async function bundleRecordedPolicies(bundleSources) {
  const { instrumentWithProbes, functionsOf, parseSource } = await loadInstrumenter(bundleSources);
  const virtual = {
    [ENTRY]: `export { policies } from ${pathText("src/policies/index.ts")}; export { files } from ${JSON.stringify(FILES)};`,
    [FILES]: `import { ProbedRecording } from ${pathText("sim/engine/instrument/probed-recording.ts")};
      export const files = [];
      export function record(json) {
        const file = JSON.parse(json);
        return files[files.push({ ...file, recording: new ProbedRecording(file.outline) }) - 1].recording;
      }`,
  };
  function instrumented(text, path) {
    const tree = parseSource(path, text);
    const { code, ...outlines } = instrumentWithProbes(tree, "$recording", text);
    const file = {
      file: relative(".", path).replaceAll(sep, "/"),
      ...outlines,
      functions: functionsOf(tree),
    };
    const head = `import { record as $record } from ${JSON.stringify(FILES)}; const $recording = $record(${JSON.stringify(JSON.stringify(file))});`;
    // Every line stays where it was, so the bundler's source map leads to the lines of the real file.
    return { code: head + code, map: null };
  }
  await bundleSources({
    input: ENTRY,
    checks: { bundlerTimings: false },
    platform: "node",
    plugins: [
      {
        name: "recorded-policies",
        resolveId: { filter: { id: /recorded-(?:policies|files)$/ }, handler: (id) => id },
        load: { filter: { id: /recorded-(?:policies|files)$/ }, handler: (id) => virtual[id] },
        transform: { filter: { id: /[\\/]src[\\/]policies[\\/]/ }, handler: instrumented },
      },
    ],
    output: {
      file: OUTPUT,
      keepNames: true,
      comments: false,
      sourcemap: "hidden",
      sourcemapExcludeSources: true,
    },
  });
  keepOnlyLines(`${OUTPUT}.map`);
}
