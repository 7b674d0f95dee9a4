import { describe, expect, test } from "vitest";
import { createRowReader } from "../../../sim/engine/plan/recorded/row-reader.ts";
import { dateOf, numberOf } from "../../../sim/engine/plan/recorded/time-text.ts";
import { scenarioTrace } from "../../../sim/engine/plan/scenario/scenario-trace.ts";
import { WORKLOAD_KINDS } from "../../../sim/engine/plan/workload-kinds.ts";

/** How spreadsheets and people write the same trace. */

const BY_NAME = { columns: { time: "time", operation: "op", key: "key" } };
const BY_NUMBER = { columns: { time: 1, operation: 2, key: 3 } };

/** Each row as `when what key`, where times are shares of the whole; then what else there is to say. */
function read(text: string, spec: object): string[] {
  const reader = createRowReader("r.csv", scenarioTrace.parse({ file: "r.csv", ...spec }));
  if (!reader.push(text)) reader.push("");
  const { recording, remark } = reader.end();
  const { keys, keyOf, kindOf, times } = recording;
  const [start = 0, end = 0] = [times?.[0], times?.at(-1)];
  const rows = Array.from(keyOf, (place, row) => {
    const share = times === null ? "-" : (((times[row] as number) - start) / (end - start)).toFixed(3);
    return `${share} ${kindOf === null ? "-" : WORKLOAD_KINDS[kindOf[row] as number]} ${keys[place]}`;
  });
  return remark === null ? rows : [...rows, remark];
}

function problemOf(text: string, spec: object): string {
  try {
    return `read: ${read(text, spec).join(", ")}`;
  } catch (error) {
    return (error as Error).message;
  }
}

const ROWS = ["0.000 get user:5", "0.250 set user:8", "1.000 get user:5"];
const DATA = ["1000.5,get,user:5", "1001.5,set,user:8", "1004.5,get,user:5"];
const CLEAN = ["time,op,key", ...DATA].join("\n");
const SEMICOLONS = CLEAN.replaceAll(",", ";").replaceAll(".5", ",5");

describe("a CSV trace is read correctly", () => {
  test.each([
    ["as programs write it", CLEAN],
    ["with semicolons and decimal commas, as Excel saves it in most of Europe", SEMICOLONS],
    ["with tabs, as it is copied out of a sheet", CLEAN.replaceAll(",", "\t")],
    ["with a line that tells Excel the delimiter", `sep=|\n${CLEAN.replaceAll(",", "|")}`],
    ["with a title above it", `Requests of March,,\n,,\n${CLEAN}`],
    ["with empty rows", CLEAN.replaceAll("\n", "\n,,\n")],
    ["with names in other letters", CLEAN.replace("time,op,key", " Time ,OP,Key")],
    [
      "with spaces and quotes",
      'time, op, key\n1000.5, "get", user:5\n1001.5 , "set" , user:8\n1004.5,get,"user:5"',
    ],
    ["with thousands", CLEAN.replaceAll(/1(00\d\.5)/g, '"1,$1"')],
    ["with thousands as in Switzerland", CLEAN.replaceAll(/1(00\d\.5)/g, "1’$1")],
    ["with dates", CLEAN.replaceAll(/100(\d)\.5/g, "2024-02-29T23:59:5$1.500Z")],
    ["with dates in words", CLEAN.replaceAll(/100(\d)\.5/g, "[01/Mar/2024:00:00:0$1 +0100]")],
    ["with the time of day", CLEAN.replaceAll(/100(\d)\.5/g, "9:59:5$1")],
    ["from a chat", `\`\`\`csv\n${CLEAN}\n\`\`\``],
  ])("%s", (_, text) => {
    expect(read(text, BY_NAME)).toEqual(ROWS);
  });

  test.each([
    ["without names", DATA.join("\n")],
    ["with semicolons", DATA.join("\n").replaceAll(",", ";")],
    ["with semicolons and decimal commas", DATA.join("\n").replaceAll(",", ";").replaceAll(".5", ",5")],
    ["with names that nobody asked for", CLEAN],
    ["with a title and names", `Requests,,\n${CLEAN}`],
  ])("with columns selected by number, %s", (_, text) => {
    expect(read(text, BY_NUMBER)).toEqual(ROWS);
  });

  test.each([
    ["the month", (row: number) => `03/${row < 38 ? 12 : 13}/2024 10:${10 + row}`],
    ["the decimal comma", (row: number) => (row < 38 ? `${row}` : `${row},5`)],
  ])("when only its last rows reveal %s", (_, timeOf) => {
    const rows = Array.from({ length: 40 }, (_row, row) => `${timeOf(row)};get;k${row}`);
    expect(read(["time;op;key", ...rows].join("\n"), BY_NAME).slice(39)).toEqual(["1.000 get k39"]);
  });

  test.each([
    ["dates", CLEAN.replaceAll(/100(\d)\.5/g, "2024-03-01 10:15:0$1")],
    ["decimal commas", SEMICOLONS],
  ])("with columns selected by number, with or without a header above %s", (_, text) => {
    const keys = ["- - user:5", "- - user:8", "- - user:5"];
    expect(read(text, { columns: { key: 3 } })).toEqual(keys);
    expect(read(text.slice(text.indexOf("\n") + 1), { columns: { key: 3 } })).toEqual(keys);
  });

  test("when only a later date reveals the month-first format", () => {
    const times = ["03/12/2024 23:59:58", "03/12/2024 23:59:59", "", "", "03/13/2024 00:00:02"];
    const text = CLEAN.replaceAll(/100(\d)\.5/g, (_time, digit: string) => times[Number(digit)] ?? "");
    expect(read(text, BY_NAME)).toEqual(ROWS);
  });
});

describe("a CSV trace is rejected with a hint", () => {
  const days = CLEAN.replaceAll(/100(\d)\.5/g, "0$1/02/2024")
    .replace("00/02", "01/02")
    .replace("01/02/2024,set", "02/02/2024,set");

  test("when its dates are ambiguous between day-first and month-first", () => {
    expect(problemOf(days, BY_NAME)).toBe(
      'r.csv:2: "01/02/2024" may begin with the day or with the month: say dates: day-first or dates: month-first in the trace',
    );
    expect(read(days, { ...BY_NAME, dates: "day-first" })[1]).toBe("0.333 set user:8");
    expect(read(days, { ...BY_NAME, dates: "month-first" })[1]).toBe("0.341 set user:8");
  });

  test("when a number such as 1.500 has an ambiguous decimal or thousands separator", () => {
    const text = "time;op;key\n1;get;a\n1.500;get;b\n3.000;get;c";
    expect(problemOf(text, BY_NAME)).toBe(
      'r.csv:3: "1.500" may use its last separator for decimals or for thousands: say decimal: "." or decimal: "," in the trace',
    );
    expect(read(text, { ...BY_NAME, decimal: "." })[1]).toBe("0.250 get b");
    expect(read(text, { ...BY_NAME, decimal: "," })[1]).toBe("0.500 get b");
  });

  test("when its delimiter cannot be detected", () => {
    const text = "7;user:5\n8;user:6";
    expect(problemOf(text, { columns: { key: 1 } })).toBe(
      'r.csv:1: cannot detect the delimiter of "7;user:5": say delimiter: ";" or "," in the trace',
    );
    expect(read(text, { columns: { key: 1 }, delimiter: ";" })).toEqual(["- - 7", "- - 8"]);
    expect(read(text, { columns: { key: 1 }, delimiter: "," })).toEqual(["- - 7;user:5", "- - 8;user:6"]);
  });

  test("when a spreadsheet has replaced its times with ########", () => {
    const hidden = "time,op,key\n########,get,a\n########,set,b\n";
    expect(problemOf(hidden, BY_NAME)).toMatch(
      /r\.csv:2: a spreadsheet has put ######## in place of the time: widen/,
    );
  });

  test("when a spreadsheet has rounded its times or keys", () => {
    const times = CLEAN.replaceAll(/100\d\.5/g, "1.7000E+09");
    expect(problemOf(times, BY_NAME)).toMatch(
      /^r\.csv:3: "1\.7000E\+09" is a number that a spreadsheet has rounded/,
    );
    const keys = CLEAN.replaceAll("user:5", "1.23457E+17");
    expect(problemOf(keys, BY_NAME)).toMatch(/^r\.csv:2: "1\.23457E\+17" is a number that a spreadsheet/);
  });

  test("when two columns have the selected name", () => {
    expect(problemOf(CLEAN.replace("op,", "key,"), { columns: { key: "key" } })).toBe(
      'r.csv:1: two columns are called "key": give its number, from 1',
    );
  });
});

test("a CSV trace whose times are all equal gets a warning", () => {
  const [, , , remark] = read(CLEAN.replaceAll(/100\d\.5/g, "7"), BY_NAME);
  expect(remark).toBe(
    "r.csv: all times are 7, so that clients act all at once: take out columns.time, or read more rows",
  );
});

describe("parsing times and numbers in a trace", () => {
  test.each([
    ["2024-03-01T10:15:03.123Z", "2024-03-01T10:15:03.123Z"],
    ["2024-03-01 10:15:03,123", "2024-03-01T10:15:03.123Z"],
    ["2024/03/01 10:15", "2024-03-01T10:15:00.000Z"],
    ["01.03.2024 10:15:03", "2024-03-01T10:15:03.000Z"],
    ["1/3/24 12:15 am", "2024-03-01T00:15:00.000Z"],
    ["01-Mar-2024 1:15:03 PM", "2024-03-01T13:15:03.000Z"],
    ["[10/Oct/2000:13:55:36 -0700]", "2000-10-10T20:55:36.000Z"],
    ["Fri, 01 Mar 2024 10:15:03 GMT", "2024-03-01T10:15:03.000Z"],
    ["20240229T235959Z", "2024-02-29T23:59:59.000Z"],
    ["2024-03-01 10:15:03.5+02", "2024-03-01T08:15:03.500Z"],
    ["1:15:03 PM", "1970-01-01T13:15:03.000Z"],
    ["1900-03-01", "1900-03-01T00:00:00.000Z"],
  ])("dateOf parses %s", (text, iso) => {
    expect(new Date(dateOf(text, "day-first") * 1000).toISOString()).toBe(iso);
  });

  test.each([["user:5"], ["17"], ["12.5"], [""], ["2024-13-01"], ["2024-01-01 10:75"]])(
    "dateOf returns NaN for %s",
    (text) => {
      expect(dateOf(text, "day-first")).toBeNaN();
    },
  );

  test.each([
    ["1.234", 1.234, 1234],
    ["1,234", 1234, 1.234],
    ["1,234,567.89", 1234567.89, Number.NaN],
    ["1.234.567,89", Number.NaN, 1234567.89],
    ["1 234 567,89", Number.NaN, 1234567.89],
    ["0.998", 0.998, Number.NaN],
    ["1.7E+09", 1.7e9, Number.NaN],
    ["", Number.NaN, Number.NaN],
  ])("numberOf reads %s according to the decimal separator", (text, point, comma) => {
    expect([numberOf(text, "."), numberOf(text, ",")]).toEqual([point, comma]);
  });
});
