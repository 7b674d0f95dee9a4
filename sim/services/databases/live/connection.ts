/** The connection that `cache-sim record` opens to the user's running database server, with optional TLS. */
import { randomBytes } from "node:crypto";
import net from "node:net";
import tls from "node:tls";
import { Input, type Reading } from "../../../engine/wire/input.ts";
import type { Peer } from "./peer.ts";
import { type Algorithm, scramProof } from "./proofs.ts";

const SILENCE_S_MAX = 30;

export interface Limits {
  readonly signal: AbortSignal | undefined;
  /** Throws if a response of this many bytes is too large. */
  readonly checkAnswer?: (bytes: number) => void;
}

export class LiveConnection {
  readonly peer: Peer;
  private readonly limits: Limits;
  private readonly input = new Input();
  private socket: net.Socket;
  private receivedBytes = 0;
  private failure: Error | undefined;
  private wake = (): void => {};

  constructor(peer: Peer, limits: Limits) {
    const { host, port, path } = peer;
    this.peer = peer;
    this.limits = limits;
    const socket = net.connect(path === undefined ? { host, port } : { path }).setNoDelay();
    this.socket = this.listenTo(socket);
    limits.signal?.addEventListener("abort", this.close);
  }

  readonly close = (): void => {
    this.limits.signal?.removeEventListener("abort", this.close);
    this.socket.destroy();
  };

  /**
   * Upgrades to TLS. Accepts the certificate that the recorded program accepted, or any that this computer
   * trusts.
   */
  async secure(): Promise<void> {
    const { host, certificate } = this.peer;
    const name = net.isIP(host) === 0 && { servername: host };
    const socket = tls.connect({
      socket: this.socket.setTimeout(0),
      host,
      ...name,
      rejectUnauthorized: false,
    });
    this.socket = this.listenTo(socket);
    let isSecure = false;
    socket.once("secureConnect", () => ((isSecure = true), this.wake()));
    await this.until(() => isSecure);
    if (
      !socket.authorized &&
      !["any", socket.getPeerCertificate().fingerprint256].includes(certificate as string)
    )
      throw new Error(
        `its certificate is not trusted (${socket.authorizationError}): set NODE_EXTRA_CA_CERTS`,
      );
  }

  send(bytes: Uint8Array): void {
    this.socket.write(bytes);
  }

  async read<T>(read: (input: Input) => Reading<T>): Promise<T> {
    const [reading, before] = [read(this.input), this.receivedBytes];
    let step: IteratorResult<void, T> | undefined;
    await this.until(() => {
      this.limits.checkAnswer?.(this.receivedBytes - before);
      return (step = reading.next()).done === true;
    });
    return step?.value as T;
  }

  ask<T>(bytes: Uint8Array, read: (input: Input) => Reading<T>): Promise<T> {
    this.send(bytes);
    return this.read(read);
  }

  private async until(isDone: () => boolean): Promise<void> {
    for (;;) {
      this.limits.signal?.throwIfAborted();
      if (isDone()) return;
      if (this.failure !== undefined) throw this.failure;
      await new Promise<void>((resolve) => void (this.wake = resolve));
    }
  }

  private listenTo(socket: net.Socket): net.Socket {
    const fail = (why: string): void => {
      this.failure ??= new Error(`${why}: check that the server is running, and record again`);
      this.wake();
    };
    return socket
      .setTimeout(SILENCE_S_MAX * 1000, () => fail(`it has not answered for ${SILENCE_S_MAX} s`))
      .on("error", (error: NodeJS.ErrnoException) => fail(`the connection has failed (${error.code})`))
      .on("close", () => fail("it has closed the connection"))
      .on("data", (bytes: Buffer) => {
        this.input.add(bytes);
        this.receivedBytes += bytes.length;
        this.wake();
      });
  }
}

/** @param exchange sends the client's first or final message, and returns the server's response */
export async function logInByScram(
  { algorithm, user, password }: { algorithm: Algorithm; user: string; password: string },
  exchange: (text: string, isFirst: boolean) => Promise<string>,
): Promise<void> {
  const name = user.replaceAll("=", "=3D").replaceAll(",", "=2C");
  const clientFirst = `n,,n=${name},r=${randomBytes(18).toString("base64")}`;
  const serverFirst = await exchange(clientFirst, true);
  const clientFinal = `c=biws,${serverFirst.split(",", 1)[0]}`;
  const proof = scramProof(algorithm, password.normalize("NFKC"), { clientFirst, serverFirst, clientFinal });
  await exchange(`${clientFinal},p=${proof}`, false);
}
