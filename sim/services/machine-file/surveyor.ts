/** Types for the survey, the fault-free pass that lists the request pairs to search. */
import type { FailedSurvey, TrialCatalog } from "../trials/trial-catalog.ts";
import type { CatalogOptions } from "../trials/catalog.ts";
import type { Site } from "../trials/site.ts";

/** The request pairs found for each scenario, or the reason why there are none. */
export type Catalogs = readonly TrialCatalog[] | FailedSurvey | string;

export const hasCatalogs = (found: Catalogs): found is readonly TrialCatalog[] => Array.isArray(found);

/** Lists the request pairs of a system that is already running. */
export type Surveyor = (site: Site, options: CatalogOptions) => Promise<TrialCatalog[]>;

/** Starts the system and runs the given `Surveyor` on it. */
export type RunSurvey = (surveyor: Surveyor) => Promise<Catalogs>;
