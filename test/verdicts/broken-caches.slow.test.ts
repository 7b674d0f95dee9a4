import { isFull } from "../support/depth.ts";
import { ENTRY_POINTS } from "./entry-points.ts";
import { CELLS, sampleOf, testCells } from "./table.ts";

testCells(isFull ? CELLS : Object.keys(ENTRY_POINTS).flatMap((entryPoint) => sampleOf(entryPoint, 1)));
