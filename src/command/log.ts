/** The server's log: one line per event, as readable text or as JSON. */
export type LogFields = Readonly<Record<string, string | number | boolean | undefined>>;
export type Log = (level: "info" | "warn" | "error", message: string, fields?: LogFields) => void;

export function createLog(
  format: "text" | "json",
  write: (line: string) => void,
  now: () => Date = () => new Date(),
): Log {
  return (level, message, fields = {}) => {
    const time = now().toISOString();
    if (format === "json") write(`${JSON.stringify({ time, level, message, ...fields })}\n`);
    else {
      const more = Object.entries(fields)
        .filter(([, value]) => value !== undefined)
        .map(([name, value]) => ` ${name}=${value}`);
      write(`${time.slice(11, 19)} ${level === "info" ? "" : `${level}: `}${message}${more.join("")}\n`);
    }
  };
}
