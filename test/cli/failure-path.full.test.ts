import { test } from "vitest";
import { COMBINATIONS, followFailurePath } from "../support/failure-path.ts";

test.each(COMBINATIONS)("every command shows the same failure: $failure, $system", followFailurePath);
