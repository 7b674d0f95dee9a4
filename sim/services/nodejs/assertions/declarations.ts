import { memoized } from "../../../engine/kernel/collections.ts";
import type { ModuleCode } from "../program/module-code.ts";
import { cached } from "../../../engine/files/disk-cache.ts";
import { type Declaration, ENTRY, findDeclarations } from "../../../engine/files/find-assertions.ts";

const byCode = new WeakMap<ModuleCode, readonly Declaration[]>();

export function declarationsOf(code: ModuleCode): readonly Declaration[] {
  const { text } = code;
  return memoized(byCode, code, () =>
    text.includes(ENTRY) ? cached(["assertions", text], () => findDeclarations(text)) : [],
  );
}
