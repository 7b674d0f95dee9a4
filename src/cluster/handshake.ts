/**
 * How two nodes find out whom they talk to, before anything else is said. Four frames:
 *
 *     caller                                 called
 *     { protocol, number }            ->
 *                                     <-     { protocol, number, name, life }
 *     who it is, with a proof         ->
 *                                     <-     who it is, with a proof; or why not
 *
 * The numbers are drawn anew for each connection, and each proof covers all that was said before, who says it, and in which
 * role (`authentication.ts`). A stranger learns the name of a node and nothing else.
 *
 * During a rotation of the secret, a caller sends a proof for each of its two secrets, and the called node responds with the secret
 * that both know. Earlier releases read only the first proof.
 */
import type { Clock } from "@phyxius/clock";
import { Exchange } from "./handshake-exchange.ts";
import type { FrameStream } from "./frame-stream.ts";
import { type Identity, identityOf, isRefusal, type Refusal } from "./identity.ts";
import { isProof, prove, type Secret, secretsOf } from "./authentication.ts";
import { sayText } from "./control-messages.ts";

/** Of this exchange and of the frames after it. */
const PROTOCOL = 1;

/** Longer greetings are no greetings. */
export const GREETING_BYTES_MAX = 4096;

export interface GreetingOptions {
  readonly clock: Clock;
  readonly secret: Secret;
  /** A text that was never used before. */
  readonly drawNumber: () => string;
  readonly self: () => Identity;
}

export interface CallerEnd {
  /**
   * The other side has shown that it belongs to the cluster, and listens.
   * @param aheadMs its wall clock, by as much at least; 0 if that may be right
   */
  readonly onMet: (peer: Identity, aheadMs: number) => void;
  readonly onRefused: (refusal: Refusal) => void;
  /** Says whether it makes sense to go on with whoever says to be that. */
  readonly isWanted: (name: string, incarnation: number) => boolean;
}

/** Begins to talk to whoever was called. */
export function greet(stream: FrameStream, options: GreetingOptions, end: CallerEnd): void {
  const { clock, secret, drawNumber, self } = options;
  const said: string[] = [];
  const exchange = new Exchange(stream, clock, (code, why) => end.onRefused({ code, why }));

  exchange.say(said, { protocol: PROTOCOL, number: drawNumber() });
  exchange.hear(said, ({ protocol, name, life }) => {
    if (typeof protocol !== "number" || typeof name !== "string" || typeof life !== "number")
      return exchange.fail("does not speak as a node of a cache");
    if (protocol !== PROTOCOL)
      return exchange.fail(`speaks version ${protocol} of the protocol, not ${PROTOCOL}`);
    if (!end.isWanted(name, life)) {
      exchange.over();
      stream.end();
      return;
    }
    const own = JSON.stringify(self());
    const secrets = secretsOf(secret);
    const [ownProof, secondProof] = secrets.map((each) => prove(each, "caller", [...said, own]));
    exchange.say(said, { node: own, proof: ownProof, secondProof });
    exchange.hear(said, ({ refusal, node, proof }, before) => {
      exchange.over();
      if (isRefusal(refusal)) {
        stream.close();
        end.onRefused(refusal);
        return;
      }
      const peer = identityOf(node);
      const isProven = secrets.some((each) =>
        isProof(String(proof), prove(each, "called", [...before, String(node)])),
      );
      if (peer === null || !isProven) {
        stream.close();
        end.onRefused({ code: "wrong-secret", why: "does not know the secret of this node" });
        return;
      }
      end.onMet(peer, exchange.aheadOf(peer));
    });
  });
}

export interface CalledEnd {
  /**
   * Whether the peer, which knows the secret, may come in. The answer may take a while.
   * @param decide null lets it in
   */
  readonly admit: (peer: Identity, decide: (refusal: Refusal | null) => void) => void;
  readonly onMet: (peer: Identity, aheadMs: number) => void;
  /** Nobody that belongs here. */
  readonly onRefused: (refusal: Refusal) => void;
}

/** Answers whoever calls. */
export function answerGreeting(stream: FrameStream, options: GreetingOptions, end: CalledEnd): void {
  const { clock, secret, drawNumber, self } = options;
  const said: string[] = [];
  const exchange = new Exchange(stream, clock, (code, why) => end.onRefused({ code, why }));

  function refuse(refusal: Refusal): void {
    exchange.over();
    sayText(stream, JSON.stringify({ refusal }));
    exchange.endSoon();
    end.onRefused(refusal);
  }

  exchange.hear(said, ({ protocol, number }) => {
    if (typeof protocol !== "number" || typeof number !== "string")
      return exchange.fail("does not speak as a node of a cache");
    const { name, life } = self();
    exchange.say(said, { protocol: PROTOCOL, number: drawNumber(), name, life });
    if (protocol !== PROTOCOL)
      return exchange.fail(`speaks version ${protocol} of the protocol, not ${PROTOCOL}`);
    exchange.hear(said, ({ node, proof, secondProof }, before) => {
      const peer = identityOf(node);
      const shared = secretsOf(secret).find((each) => {
        const expected = prove(each, "caller", [...before, String(node)]);
        return isProof(String(proof), expected) || isProof(String(secondProof), expected);
      });
      if (peer === null || shared === undefined) {
        refuse({ code: "wrong-secret", why: "has another secret" });
        return;
      }
      const aheadMs = exchange.aheadOf(peer);
      end.admit(peer, (refusal) => {
        if (stream.isClosed) return;
        if (refusal !== null) {
          refuse(refusal);
          return;
        }
        exchange.over();
        const own = JSON.stringify(self());
        exchange.say(said, { node: own, proof: prove(shared, "called", [...said, own]) });
        end.onMet(peer, aheadMs);
      });
    });
  });
}
