/** What a survey is given, and what it finds. */
import type { FailedSurvey, TrialCatalog } from "../trials/trial-catalog.ts";
import type { CatalogOptions } from "../trials/catalog.ts";
import type { Site } from "../trials/site.ts";

/** Or why there are none. */
export type Catalogs = readonly TrialCatalog[] | FailedSurvey | string;

export const hasCatalogs = (found: Catalogs): found is readonly TrialCatalog[] => Array.isArray(found);

export const isFirstStage = (found: Catalogs): boolean =>
  hasCatalogs(found) && found.some((each) => each.isFirstStage);

/** Does its work on a system that has been started. */
export type Surveyor = (site: Site, options: CatalogOptions) => Promise<TrialCatalog[]>;

/** Starts the system for a surveyor. */
export type RunSurvey = (surveyor: Surveyor) => Promise<Catalogs>;
