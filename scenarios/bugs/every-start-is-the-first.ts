import { abd } from "../../src/policies/abd.ts";
import { plant } from "./plant.ts";

/** A node that starts takes itself for a new one, whoever remembers it, and votes at once. */
export const everyStartIsTheFirst = plant(abd, { givenOptions: { start: "new" } });
