/**
 * Parses `text/event-stream` (HTML standard, section 9.2.6). Returns a function that takes each chunk of
 * bytes.
 */
export function createEventReader(
  onEvent: (event: string, data: string) => void,
): (bytes: Uint8Array) => void {
  const decoder = new TextDecoder();
  const data: string[] = [];
  let [rest, event, followsReturn] = ["", "", false];
  return (bytes) => {
    const text = decoder.decode(bytes, { stream: true });
    const lines = (rest + (followsReturn ? text.replace(/^\n/, "") : text)).split(/\r\n?|\n/);
    followsReturn = text.endsWith("\r");
    rest = lines.pop() as string;
    for (const line of lines) {
      const [, field, value = ""] = /^([^:]*):? ?(.*)/s.exec(line) ?? [];
      if (field === "data") data.push(value);
      if (field === "event") event = value;
      if (line !== "") continue;
      if (data.length > 0) onEvent(event || "message", data.splice(0).join("\n"));
      event = "";
    }
  };
}
