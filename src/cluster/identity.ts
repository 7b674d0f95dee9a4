import { parsed } from "./control-messages.ts";

/** The number of this release in a handshake. The first release that sends one is the one after 0.4.0. */
export const RELEASE = 5;

export interface Identity {
  readonly cluster: string;
  /** The random id that the cluster got when it was founded. Null while the node knows none. */
  readonly clusterId?: string | null;
  /** False while the node looks for its cluster or checks its write-ahead log. */
  readonly isRunning?: boolean;
  readonly name: string;
  /** The node's incarnation number, which differs for each start. */
  readonly life: number;
  /**
   * The address at which peers can reach the node. A null host means the source address of its connection.
   */
  readonly address: { readonly host: string | null; readonly port: number };
  /** The oldest and newest wire format versions that the node supports. */
  readonly wire: readonly [number, number];
  /** The node's `RELEASE`. Releases up to 0.4.0 do not send it: see `outdated-peers.ts`. */
  readonly release?: number | undefined;
  /** The node's wall-clock time when it sent this identity. */
  readonly wallMs: number;
}

/** Why a handshake failed. `no-answer` and `linked` are not configuration errors, and are not reported. */
export type RefusalCode =
  "wrong-secret" | "other-cluster" | "incompatible" | "name-taken" | "no-greeting" | "no-answer" | "linked";

export interface Refusal {
  readonly code: RefusalCode;
  /** An explanation, phrased to follow the address of the called node in a message. */
  readonly why: string;
  /** The state of the rejecting node. Set only if the two nodes have different cluster identities. */
  readonly rival?: "running" | "starting" | undefined;
}

export function haveOtherIdentities(a: Pick<Identity, "clusterId">, b: Pick<Identity, "clusterId">): boolean {
  return typeof a.clusterId === "string" && typeof b.clusterId === "string" && a.clusterId !== b.clusterId;
}

export function isRefusal(value: unknown): value is Refusal {
  const { code, why } = (value ?? {}) as Partial<Refusal>;
  return typeof code === "string" && typeof why === "string";
}

/**
 * Parses an identity, or returns null if it is malformed. Even an authenticated peer may run a release with
 * another format.
 */
export function identityOf(text: unknown): Identity | null {
  const node = typeof text === "string" ? (parsed(text) as Partial<Identity> | null) : null;
  if (node === null) return null;
  const { cluster, name, life, address, wire, wallMs } = node;
  const isNode =
    typeof cluster === "string" &&
    typeof name === "string" &&
    typeof life === "number" &&
    typeof wallMs === "number" &&
    typeof address?.port === "number" &&
    Array.isArray(wire);
  return isNode ? (node as Identity) : null;
}
