import { isFull } from "../support/depth.ts";
import { CELLS, sampleOf, testCells } from "./table.ts";

testCells(isFull ? CELLS : ["run", "explore"].flatMap((entryPoint) => sampleOf(entryPoint, 1)));
