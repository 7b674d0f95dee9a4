import { test } from "vitest";
import { COMBINATIONS, followFailurePath, followKeptFailure } from "../support/failure-path.ts";

test.each(COMBINATIONS)("every command shows the same failure: $failure, $system", (each) =>
  followFailurePath(each),
);

test.each(COMBINATIONS.filter(({ system }) => system === "policy file"))(
  "run shrinks a failure, keeps it in the corpus, and saves failing plans for verify: $failure",
  followKeptFailure,
);
