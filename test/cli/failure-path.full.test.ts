import { test } from "vitest";
import { COMBINATIONS, followFailurePath, followKeptFailure } from "../support/failure-path.ts";

test.each(COMBINATIONS)(
  "run, replay and the other commands all report the same failure: $failure, $system",
  (each) => followFailurePath(each),
);

test.each(COMBINATIONS.filter(({ system }) => system === "policy file"))(
  "run shrinks a failure, keeps it in the corpus, and saves failing plans for verify: $failure",
  followKeptFailure,
);
