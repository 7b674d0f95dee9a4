import { abd } from "../../src/policies/abd.ts";
import { plant } from "./plant.ts";

/**
 * The program gives its node the same incarnation at every start, as one does that gives none where none is
 * made.
 */
export const oneNumberForAllLives = plant(abd, { givenOptions: { incarnation: 1 } });
