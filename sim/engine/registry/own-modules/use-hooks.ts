import * as nodeModule from "node:module";
import { builtModule } from "../../files/package-files.ts";
import * as hooks from "./module-hooks.ts";

/** Since Node 22.15. */
type RegisterHooks = (hooks: { readonly resolve: unknown; readonly load: unknown }) => void;

let areInUse = false;

/** Makes this thread read the user's own modules with `module-hooks.ts`. */
export function useModuleHooks(): void {
  if (areInUse) return;
  areInUse = true;
  const { registerHooks } = nodeModule as { readonly registerHooks?: RegisterHooks };
  if (registerHooks === undefined) nodeModule.register(builtModule("module-hooks"));
  else registerHooks(hooks);
}
