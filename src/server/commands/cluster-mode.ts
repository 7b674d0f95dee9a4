/**
 * Supports clients in Redis Cluster mode, which ask which node owns which slots. Every node can serve every
 * key, so each node names itself for all slots. When that node fails, the client asks the next node that it
 * knows.
 *
 * Other clients use these commands to detect the kind of server. They must not mistake it for Redis Cluster,
 * which has only one database and rejects commands across slots. For that reason no reply claims cluster
 * mode, and CLUSTER NODES is rejected.
 */
import { Failure, OK, type Reply } from "../protocol/reply.ts";
import { optionOf, type Text } from "../text.ts";
import { wrongArity } from "./failures.ts";
import type { PlainCommands } from "./plain-command.ts";

const LAST_SLOT = 16_383;

export const CLUSTER_MODE: PlainCommands = {
  CLUSTER: {
    arity: -2,
    run({ cache, self }, { local }, [, name = "", ...more]: readonly Text[]): Reply {
      const question = optionOf(name);
      if (question !== "SLOTS" && question !== "INFO") {
        throw new Failure("ERR This instance has cluster support disabled");
      }
      if (more.length > 0) throw wrongArity(`cluster|${question}`);
      if (question === "SLOTS") return [[0, LAST_SLOT, [local.host, local.port, self, []]]];
      const { members } = cache.members();
      return `cluster_slots_assigned:${LAST_SLOT + 1}\r\ncluster_known_nodes:${members.length}\r\n`;
    },
  },
  READONLY: { arity: 1, run: () => OK },
  READWRITE: { arity: 1, run: () => OK },
};
