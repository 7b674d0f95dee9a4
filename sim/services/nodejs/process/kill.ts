/** `process.kill` for one program instance, which sees no other process on its machine. */
import { osConstants } from "../host/constants.ts";
import { codedError } from "../coded-error.ts";

const NUMBERS: Readonly<Record<string, number>> = osConstants.signals;
const realKill = process.kill.bind(process);

function systemError(code: "ESRCH" | "EINVAL"): Error {
  const error = new Error(`kill ${code}`);
  return Object.assign(error, { errno: -osConstants.errno[code], code, syscall: "kill" });
}

function signalOf(signal: string | number | undefined): NodeJS.Signals | 0 {
  const given = signal || (signal === 0 ? 0 : "SIGTERM");
  if (given === 0) return 0;
  if (typeof given === "number") {
    const [name] = Object.entries(NUMBERS).find(([, number]) => number === given) ?? [];
    if (name === undefined) throw systemError("EINVAL");
    return name as NodeJS.Signals;
  }
  if (!Object.hasOwn(NUMBERS, given))
    throw codedError("ERR_UNKNOWN_SIGNAL", `Unknown signal: ${given}`, TypeError);
  return given as NodeJS.Signals;
}

export function createKill(pid: number, send: (signal: NodeJS.Signals) => void) {
  return function kill(given: unknown, wanted?: string | number): true {
    const target = Number(given);
    if (given === null || target !== (target | 0)) realKill(given as number);
    const signal = signalOf(wanted);
    // A pid of 0, or the program's own pid negated, targets its own process group.
    if (Math.abs(target) !== pid && target !== 0) throw systemError("ESRCH");
    if (signal !== 0) send(signal);
    return true;
  };
}
