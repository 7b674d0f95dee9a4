/**
 * Two workers that increment a counter under a lease. The README's second script pauses one of them until its
 * lease has expired.
 */
import { defineSystem, program } from "cache-sim/node";

export const system = defineSystem({
  machines: { w: program("./worker.mjs", { count: 2 }), store: program("./store.mjs") },
});
