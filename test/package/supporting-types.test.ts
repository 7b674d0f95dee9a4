import { expect, test } from "vitest";

const { exportSupportingTypes } = (await import(
  new URL("../../build/supporting-types.js", import.meta.url).href
)) as {
  exportSupportingTypes: (
    texts: Map<string, string>,
    groups: string[][],
    specifierOf: (from: string, file: string) => string,
  ) => void;
};

test("an entry exports the types that its signatures mention, directly or through others", () => {
  const texts = new Map([
    ["./index.d.ts", 'export { open } from "./store/open.js";\nexport type Entry = string;\n'],
    [
      "./store/open.d.ts",
      `interface Base { entry: Entry }
       type Entry = number;
       export interface Options extends Base { parent: Options }
       export type Unused = null;
       export declare function open(options: Options): Promise<import("./handle.js").Handle>;\n`,
    ],
    ["./store/handle.d.ts", "export declare class Handle {}\n"],
  ]);
  exportSupportingTypes(texts, [["./index.d.ts"]], (_, file) => file);
  const addedTo = (file: string) => texts.get(file)?.match(/(?<=export type \{ ).*(?= \})/g);
  expect(addedTo("./index.d.ts")).toEqual([
    "Options as Options",
    "Handle as Handle",
    "Base as Base",
    "Entry as StoreEntry",
  ]);
  expect(addedTo("./store/open.d.ts")).toEqual(["Base", "Entry"]);
});
