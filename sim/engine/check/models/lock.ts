import { callOf, canonicalText } from "./call.ts";
import { defineModel, type Model } from "./model.ts";

/** The holder, as text, or null while the lock is free. */
type State = string | null;

/** A mutex. All calls without a holder name count as the same anonymous holder. */
export const lock: Model = defineModel<State>({
  name: "lock",
  summary: "A mutex; acquire and release may name the holder, who alone can release.",
  names: { acquire: "acquire", lock: "acquire", release: "release", unlock: "release" },
  queries: [],
  initial: (given) => (given === undefined || given === null ? null : canonicalText(given)),
  prepare: (operation, f) => (operation.result === "fail" ? null : { ...callOf(operation, f), output: null }),
  step(state, { f, input }) {
    const holder = canonicalText(input);
    if (f === "acquire") return state === null ? holder : undefined;
    return state === holder ? null : undefined;
  },
  identify: (state) => (state === null ? "free" : `held by ${state}`),
});
