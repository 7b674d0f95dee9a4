/** The server's log: one line per event, as readable text or as JSON. */
import type { Log } from "../base/observe/reports.ts";

export type { Log };

export function createLog(format: "text" | "json", write: (line: string) => void): Log {
  return (level, message, fields = {}) => {
    const time = new Date().toISOString();
    if (format === "json") write(`${JSON.stringify({ time, level, message, ...fields })}\n`);
    else {
      const more = Object.entries(fields)
        .filter(([, value]) => value !== undefined)
        .map(([name, value]) => ` ${name}=${value}`);
      write(`${time.slice(11, 19)} ${level === "info" ? "" : `${level}: `}${message}${more.join("")}\n`);
    }
  };
}
