import { pairsOfAllScenarios } from "../support/scenario-files.ts";
import { testResidue } from "./residue.ts";

// That scenario needs the disk of an earlier cluster, and `naive` cannot form one by discovery.
testResidue(
  pairsOfAllScenarios().filter(
    ({ scenario, policy }) => scenario !== "leftover-volume" || policy !== "naive",
  ),
);
