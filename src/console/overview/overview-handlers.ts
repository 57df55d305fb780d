/** The functions that answer the calls of the page Overview. */
import type { overviewCalls } from "../api/overview.ts";
import type { Handlers } from "../handler.ts";
import { describeMember, describePlots } from "./describe-sight.ts";
import { handOver, offerHandOver } from "./hand-over.ts";
import { Lookout } from "./lookout.ts";

export const overviewHandlers: Handlers<typeof overviewCalls> = {
  overview: async ({ events }, { site }) => {
    const lookout = site.part(Lookout);
    const sight = await lookout.look();
    const { state, reason, next, unknown, members } = sight.status;
    return {
      atMs: sight.atMs,
      state,
      reason,
      next,
      members: members.map(describeMember),
      unknown,
      plots: describePlots(sight),
      events: lookout.events.newest(events),
      hasMoreEvents: lookout.events.length > events,
      handOver: offerHandOver(sight),
    };
  },
  handOver,
};
