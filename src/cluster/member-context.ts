/** The inputs that the parts of a cluster node share, from the search for its cluster until it leaves. */
import type { Clock } from "@phyxius/clock";
import type { PolicyParameters } from "../base/policy-parameters.ts";
import type { Neighbours } from "./neighbours.ts";
import type { NodeIncarnation, Terms } from "./notice.ts";
import type { Problem } from "./problems.ts";

export interface MemberContext {
  readonly clock: Clock;
  /** Must be cryptographically secure if the cluster has a secret. */
  readonly random: () => number;
  readonly self: NodeIncarnation;
  readonly zone: string | null;
  readonly terms: Terms;
  /** The policy's default parameters. */
  readonly usualParameters: PolicyParameters;
  /** Whether the policy keeps serving when a majority of the members is gone. */
  readonly isBestEffort: boolean;
  readonly neighbours: Neighbours;
  readonly onProblem: (problem: Problem) => void;
}
