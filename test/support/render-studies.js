// Writes the reports of the committed studies anew from the figures in their JSON, without running the studies: for changes
// of texts and pages. Only the runs that have pages of their own are run.
import { readdirSync, readFileSync } from "node:fs";
import { registry } from "../../dist/sim/cli/known.js";
import { writeStudyReports } from "../../dist/sim/cli/commands/study-reports.js";
import { readStudy } from "../../dist/sim/cli/study-files.js";
import { createRecordingReader } from "../../dist/sim/engine/files/recordings.js";

const folder = "reports/examples";
for (const file of readdirSync("studies").filter((name) => name.endsWith(".yaml"))) {
  const studyFile = `studies/${file}`;
  const study = readStudy(studyFile);
  // A scenario cannot run until the files that it names, such as a CPU calibration, are loaded.
  const recordings = createRecordingReader();
  const policies = study.candidates.map(({ policy }) => policy);
  for (const { scenarios } of study.conditions) {
    for (const [setting, scenario] of scenarios)
      scenarios.set(setting, await recordings.complete(scenario, studyFile, policies));
  }
  const { format, version, ...report } = JSON.parse(readFileSync(`${folder}/${study.name}.json`, "utf8"));
  if (format !== "cache-sim/study-report" || version !== 1)
    throw new Error(`${study.name}.json is no report`);
  const options = { folder, studyFile, pagesMax: 2, registry };
  const { problems } = await writeStudyReports(study, report, options);
  if (problems.length > 0) throw new Error(problems.join("\n"));
}
