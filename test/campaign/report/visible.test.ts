import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { commandLine, replayCommand } from "../../../sim/campaign/report/text/command-line.ts";
import { visible, visibleAtMost } from "../../../sim/campaign/report/text/visible.ts";
import { shortened } from "../../../sim/engine/text/shortened.ts";
import { anyCharacter } from "../../support/any-character.ts";

describe("untrusted text", () => {
  test("has its terminal control and bidirectional characters escaped", () => {
    expect(visible("\u001b[31mred\u001b[0m")).toBe("\\x1b[31mred\\x1b[0m");
    expect(visible("a\nb\tc\rd\u0007\u0000")).toBe("a\\nb\\tc\\rd\\x07\\x00");
    expect(visible("\u009b31m\u202etxt.exe\u2066\u200b\u2028\ufeff")).toBe(
      "\\x9b31m\\u{202e}txt.exe\\u{2066}\\u{200b}\\u{2028}\\u{feff}",
    );
    expect(visible("half \ud800 of a pair")).toBe("half \\u{d800} of a pair");
    expect(visible("Grüße, 東京 🎉")).toBe("Grüße, 東京 🎉");
  });

  test("contains only printable characters after escaping", () => {
    fc.assert(
      fc.property(fc.string({ unit: anyCharacter }), (text) => {
        expect(visible(text)).not.toMatch(/[\p{C}\p{Zl}\p{Zp}]/u);
      }),
    );
  });

  test("is truncated without splitting a surrogate pair", () => {
    expect(shortened("abcdef", 6)).toBe("abcdef");
    expect(shortened("abcdefg", 6)).toBe("abcde…");
    expect(shortened("abcd🎉fg", 6)).toBe("abcd…");
    expect(visibleAtMost("\n".repeat(100), 7)).toBe("\\n\\n\\n…");
  });
});

describe("a printed shell command", () => {
  test("has no quotes where none are needed", () => {
    expect(replayCommand("scenarios/partition-heal.yaml", { policy: "naive" }, 17)).toBe(
      "npx cache-sim replay scenarios/partition-heal.yaml --policy naive --seed 17",
    );
  });

  test("quotes arguments that contain shell metacharacters", () => {
    // PowerShell and cmd.exe read double quotes too.
    expect(commandLine(["my file's.yaml", "a;b", "", "1,2", "@a", "a@b", String.raw`a\b`])).toBe(
      String.raw`"my file's.yaml" "a;b" "" "1,2" "@a" a@b "a\b"`,
    );
    expect(commandLine(["$HOME's", 'a"b', "a!", "`a`", "a\\"])).toBe("'$HOME'\\''s' 'a\"b' 'a!' '`a`' 'a\\'");
    expect(commandLine(["=ls", "a=b"])).toBe('"=ls" a=b');
    expect(commandLine(["a\u001b'b"])).toBe("$'a\\x1b\\'b'");
  });
});
