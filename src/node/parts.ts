import { PROCESSES } from "../replication/repair/start.ts";
import { createInFlight } from "../base/in-flight.ts";
import { createPulls } from "../replication/repair/pulls.ts";
import { createWriteAhead } from "../replication/write-ahead.ts";
import { createStore } from "../storage/store/store.ts";
import { createReconfiguration } from "../replication/membership/reconfiguration.ts";
import { createHandover } from "../replication/membership/handover.ts";
import { createIncarnations } from "../replication/membership/incarnations.ts";
import { createMemberAnswers } from "../replication/membership/member-answers.ts";
import { createMembership } from "../replication/membership/membership.ts";
import { ReplicaChannel } from "../replication/near/channel.ts";
import { createNearCopies } from "../replication/near/near-copies.ts";
import { createWatches } from "../replication/near/watches.ts";
import { createClientOperations } from "../operations/client-operations.ts";
import { createGenerations } from "../operations/generations.ts";
import { createKeyedOperations } from "../operations/create-keyed-operations.ts";
import { createHotKeys } from "../operations/hot-keys.ts";
import { createLoadTurns } from "../operations/load-turns.ts";
import { createLoading } from "../operations/loading.ts";
import { createQuestions } from "../operations/questions.ts";
import { createOperations } from "../operations/operations.ts";
import { createGuarded } from "../policies/guarded.ts";
import { createCatchUp } from "../replication/quorum/catch-up.ts";
import { createHedging } from "../replication/quorum/hedging.ts";
import { createHints } from "../replication/quorum/hints.ts";
import { createSharedRecords } from "../replication/quorum/shared-records.ts";
import { createSharedTrees } from "../replication/quorum/shared-trees.ts";
import { createRpc } from "../wire/transport/rpc.ts";
import { createRelativeLink } from "../storage/ttl/relative-link.ts";
import { createCodec } from "../wire/codec.ts";
import { createAnswers } from "./dispatch.ts";
import { createEmit } from "./audit.ts";
import { createLateVotes } from "./late-votes.ts";
import { watchLosses } from "./losses.ts";
import { followOwnIncarnation } from "./own-incarnation.ts";
import { createChangeWatchdog } from "./change-watchdog.ts";

/**
 * The factory for each part of a node. They are called once at startup, so replacing one costs nothing
 * afterwards. Tests replace a part with a faulty one to check that the simulator finds the bug.
 */
export const PARTS = {
  createEmit,
  createMembership,
  createSharedTrees,
  createStore,
  createIncarnations,
  createCatchUp,
  createHandover,
  createWatches,
  createLateVotes,
  createWriteAhead,
  createCodec,
  createRelativeLink,
  createRpc,
  createSharedRecords,
  createPulls,
  createNearCopies,
  createReplicaChannel: (onLost: () => void): ReplicaChannel => new ReplicaChannel(onLost),
  createHedging,
  createOperations,
  createMemberAnswers,
  createReconfiguration,
  createAnswers,
  followOwnIncarnation,
  createChangeWatchdog,
  createHints,
  createInFlight,
  createPolicyNode: createGuarded,
  processes: PROCESSES,
  createClientOperations,
  createLoading,
  createLoadTurns,
  createQuestions,
  createHotKeys,
  createKeyedOperations,
  createGenerations,
  watchLosses,
};

export type NodeParts = Readonly<typeof PARTS>;
