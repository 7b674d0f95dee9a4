/**
 * Most clients send `INFO` when they connect. Its values about the real host are replaced by 0, to keep runs
 * deterministic.
 */
import type { ConnectionEnds, Translator } from "../../backends/installed/installed-server.ts";

const REQUEST = /(?:^|\n)info[ \r\n]/i;
/** Matches the header of a bulk or verbatim string that holds an `INFO` or `CLIENT LIST` reply. */
const REPLY = /([$=])(\d+)\r\n(?=(?:txt:)?(?:# [A-Z]\w+\r\n|id=\d+ addr=))/g;
const OF_THE_COMPUTER =
  /^(os|executable|(?:used_memory|total_system_memory|allocator|rss_overhead|mem_fragmentation|mem_overhead)\w*|\w+_cow_\w+|total_net_output_bytes|instantaneous_output_kbps):[^\r]*/gm;
/** These `CLIENT LIST` fields are masked too, because they depend on the length of the unmasked reply. */
const OF_THE_REPLY = / (rbs|rbp|obl|tot-mem|tot-net-out)=\d+/g;
/** How many trailing characters to keep, so that an `INFO` request split across chunks is still detected. */
const TAIL_LENGTH = 5;

export function hideComputer({ toServer, toClient }: ConnectionEnds): Translator {
  let tail = "";
  let hasAsked = false;
  return {
    fromClient(bytes) {
      toServer(bytes);
      if (hasAsked) return;
      const text = tail + bytes.toString("latin1");
      hasAsked = REQUEST.test(text);
      tail = text.slice(-TAIL_LENGTH);
    },
    fromServer: (bytes) =>
      toClient(
        hasAsked && (bytes.includes("# ") || bytes.includes(" addr="))
          ? Buffer.from(masked(bytes.toString("latin1")), "latin1")
          : bytes,
      ),
  };
}

function masked(text: string): string {
  let result = "";
  let done = 0;
  for (const { 0: head, 1: type, 2: length, index } of text.matchAll(REPLY)) {
    const end = index + head.length + Number(length);
    if (index < done || end > text.length) continue;
    const info = text
      .slice(index + head.length, end)
      .replace(OF_THE_COMPUTER, "$1:0")
      .replace(OF_THE_REPLY, " $1=0");
    result += `${text.slice(done, index)}${type}${info.length}\r\n${info}`;
    done = end;
  }
  return result + text.slice(done);
}
