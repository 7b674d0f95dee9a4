/**
 * The channel between the primary of a cluster and a worker: `send`, `disconnect` and `connected` on both
 * sides.
 */
import type { EventEmitter } from "node:events";
import { deserialize, serialize } from "node:v8";
import { codedError } from "../coded-error.ts";
import { Hold } from "../../../engine/nodejs/hold.ts";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";

export interface IpcProcess extends EventEmitter {
  connected: boolean;
  send(message: unknown, ...rest: readonly unknown[]): boolean;
  disconnect(): void;
}

type Side = readonly [instance: ProgramInstance, process: EventEmitter];

/** @param isAdvanced whether messages use structured cloning instead of JSON */
export function connectProcesses(primary: Side, worker: Side, isAdvanced: boolean): void {
  const hold = new Hold(worker[0], "PipeWrap");
  hold.begin();
  let isOpen = true;

  function disconnect(): void {
    if (!isOpen) return;
    isOpen = false;
    for (const [instance, process] of [worker, primary]) {
      nextTurn(instance, () => {
        hold.end();
        Object.assign(process, { connected: false }).emit("disconnect");
      });
    }
  }

  function equip([sender, from]: Side, [receiver, to]: Side): void {
    const own = Object.assign(from, {
      connected: true,
      disconnect() {
        own.connected = false;
        disconnect();
      },
      send(message: unknown, ...rest: readonly unknown[]): boolean {
        if (typeof rest[0] === "object" && rest[0] !== null) {
          sender.refuse(
            new UnsimulatedError("sending a socket to another process", "let the workers listen"),
          );
        }
        const sent = rest.find((each) => typeof each === "function");
        if (!own.connected) {
          process.nextTick(
            sent ?? ((error: Error) => from.emit("error", error)),
            codedError("ERR_IPC_CHANNEL_CLOSED", "Channel closed"),
          );
          return false;
        }
        const copy: unknown = isAdvanced
          ? deserialize(serialize(message))
          : JSON.parse(JSON.stringify(message));
        if (isOpen) nextTurn(receiver, () => to.emit("message", copy));
        if (sent !== undefined) process.nextTick(sent, null);
        return true;
      },
    });
  }

  equip(primary, worker);
  equip(worker, primary);
  worker[0].atEnd(() => void (primary[0].isOver || disconnect()));
}
