/**
 * Finds routes that worked in no seed. An assertion such as "at most one purchase succeeds" also holds for a
 * misspelled or broken route.
 */
import { type Gap, untested } from "../../campaign/script/script-gaps.ts";

const ROUTES_SHOWN = 3;

export class RouteResults {
  private readonly working = new Set<string>();
  /** The last status of each route that has failed. */
  private readonly failed = new Map<string, number>();

  addSuccess(route: string): void {
    this.working.add(route);
  }

  /**
   * Records a response. A status such as 401 or 409 is the application's own decision, so it shows that the
   * route works.
   */
  addResponse(route: string, status: number, isAfterFault: boolean): void {
    if (status === 404 || status === 405 || (status >= 500 && !isAfterFault)) this.failed.set(route, status);
    else if (status < 500) this.addSuccess(route);
  }

  get hasSuccess(): boolean {
    return this.working.size > 0;
  }

  /**
   * Lists the routes that never succeeded. @param hasOtherSuccess whether a call of `sim.program` has
   * succeeded
   */
  gaps(hasOtherSuccess: boolean): Gap[] {
    const hasSuccess = this.hasSuccess || hasOtherSuccess;
    // A 404 on a GET may be intended, since tests often read an item to assert that it does not exist.
    const isMissingItem = (route: string, status: number): boolean =>
      hasSuccess && status === 404 && /^(?:GET|HEAD) /.test(route);
    return [...this.failed]
      .filter(([route, status]) => !this.working.has(route) && !isMissingItem(route, status))
      .slice(0, ROUTES_SHOWN)
      .map(([route, status]) => ({
        unchecked: `a successful ${route}, which got HTTP ${status} and worked in no seed`,
        ...(!hasSuccess && {
          failure: untested(`no request succeeded in any seed. ${route} got HTTP ${status}.`),
        }),
      }));
  }
}
