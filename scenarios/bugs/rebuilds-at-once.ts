import { abd } from "../../src/policies/abd.ts";
import { plant } from "./plant.ts";
import { recordsOf } from "../../src/base/state.ts";
import type { Steps } from "../../src/base/steps.ts";
import { createSharedTrees } from "../../src/replication/quorum/shared-trees.ts";

/** Takes all steps without a pause, unless it must wait for a sweep. */
function withoutPauses(steps: Steps, mustWait: () => boolean): Steps {
  return Object.assign(Object.create(steps) as Steps, {
    run(step: () => boolean) {
      steps.run(() => {
        while (step()) if (mustWait()) return true;
        return false;
      });
    },
  });
}

/** Every result is right, but a real node would block until it has gone through all its records. */
export const rebuildsAtOnce = plant(abd, {
  parts: {
    createSharedTrees: (self, state, membership, steps, hooks) =>
      createSharedTrees(
        self,
        state,
        membership,
        withoutPauses(steps, () => recordsOf(state).hasHidden),
        hooks,
      ),
  },
});
