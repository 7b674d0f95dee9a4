import { sampleOf, testCells } from "./table.ts";

// The other entry points need a process, at least to replay a failure, so they run in the slow test.
testCells(sampleOf("simulate", 3));
