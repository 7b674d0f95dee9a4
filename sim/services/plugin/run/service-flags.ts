/** Gives access to the flags that service testing adds to `run`. */
export const serviceFlags = <Flags>(flags: Flags) =>
  flags as Flags & { readonly changed?: boolean; readonly shrinkBudget?: number };
