/** Who a node says to be, and why another one does not want it. */
import { parsed } from "./control-messages.ts";

export interface Identity {
  readonly cluster: string;
  /** Drawn when the cluster was founded. Null while the node knows none, and absent from earlier releases. */
  readonly clusterId?: string | null;
  /** False while the node looks for its cluster or checks its write-ahead log. */
  readonly isRunning?: boolean;
  readonly name: string;
  /** Which start of the node: each has another number. */
  readonly life: number;
  /** Where others reach it, as far as it knows: the port, at least. */
  readonly address: { readonly host: string | null; readonly port: number };
  /** The oldest and the latest version of messages that it speaks. */
  readonly wire: readonly [number, number];
  /** Its wall clock, when it says so. */
  readonly wallMs: number;
}

/** The last two are nobody's mistake. */
export type RefusalCode =
  "wrong-secret" | "other-cluster" | "incompatible" | "name-taken" | "no-greeting" | "no-answer" | "linked";

export interface Refusal {
  readonly code: RefusalCode;
  /** To be read after the address of whoever was called. */
  readonly why: string;
  /** Set if the two nodes have different cluster identities: the state of the node that refuses. */
  readonly rival?: "running" | "starting" | undefined;
}

export function haveOtherIdentities(a: Pick<Identity, "clusterId">, b: Pick<Identity, "clusterId">): boolean {
  return typeof a.clusterId === "string" && typeof b.clusterId === "string" && a.clusterId !== b.clusterId;
}

export function isRefusal(value: unknown): value is Refusal {
  const { code, why } = (value ?? {}) as Partial<Refusal>;
  return typeof code === "string" && typeof why === "string";
}

/** Null for what is none. Whoever says it knows the secret, but may be of another release. */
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
