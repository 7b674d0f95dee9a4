/** Builds the tables of availability over a year, which all report formats share. */
import { listed } from "../../../engine/check/wording.ts";
import type { StudyReport } from "../../study/explore.ts";
import { NO_ESTIMATE } from "../../study/statistics.ts";
import { YEAR_SECONDS, YEARLY_MEASURES } from "../../study/yearly.ts";
import { withInterval } from "./figures.ts";
import type { NotedTable } from "./noted-table.ts";

/** One table for each condition that represents normal operation. */
export function yearlyTables({ years = [], measures, rows }: StudyReport): NotedTable[] {
  const names = YEARLY_MEASURES.filter((name) => measures.includes(name));
  const downtime = (availability: number | null): string =>
    availability === null ? "-" : `${Number((((1 - availability) * YEAR_SECONDS) / 60).toPrecision(3))} min`;
  return years.map(({ normal, incidents }) => {
    const counts = incidents.map(
      ({ condition, perYear }) => `${Number(perYear.toPrecision(4))} of "${condition}"`,
    );
    return {
      title: years.length === 1 ? "Over a year" : `Over a year: ${normal}`,
      head: ["policy", ...names, "downtime"],
      rows: rows
        .filter(({ condition }) => condition === normal)
        .map(({ policy, yearly = {} }) => [
          policy,
          ...names.map((name) => withInterval(name, yearly[name] ?? NO_ESTIMATE)),
          downtime(yearly["availability"]?.value ?? null),
        ]),
      notes: [
        `Incidents in a year: ${counts.length === 0 ? "none" : listed(counts)}. The rest of the year is like "${normal}". Downtime is the complete outage that would fail as many requests. ` +
          "There is no figure unless the runs show a recovery from each incident, and all incidents fit into a year.",
      ],
    };
  });
}
