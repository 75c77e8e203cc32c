/** Refusals of `dr promote`, `dr rejoin` and `dr demote`. HTTP answers carry only the message, so it includes the next step. */
import { define } from "@skein/base";

const failover = <const Args extends readonly unknown[]>(code: number, message: (...args: Args) => string, workaround: string) =>
  define<Args>({ code, class: "placement", scope: "internal", level: "medium", message, workaround });

export const failoverErrors = {
  refused: failover(63401, (why: string) => `[PD:dr:ErrRefused]${why}`, "Please see docs/region-store/losing-a-data-centre.md."),
  stillAlive: failover(
    63402,
    (who: string) =>
      `[PD:dr:ErrStillAlive]still answering: ${who}. A promotion would split the cluster in two. Check that you named the surviving centre. If you did, stop these processes first, or let the cluster recover`,
    "Please switch the lost centre off. Without a quorum, also stop all pd-servers but one in the surviving centre.",
  ),
  survivorsDown: failover(
    63403,
    (who: string, ids: string) =>
      `[PD:dr:ErrSurvivorsDown]not answering: ${who}. Start them; if they are lost for good, add --also-failed ${ids}`,
    "Please start these stores if you can: they may hold the only copy of some writes.",
  ),
  unreadableFile: failover(
    63404,
    (path: string) => `[PD:dr:ErrUnreadableFile]${path} is damaged; remove it and restart this pd-server once with --force-new-cluster`,
    "Please make sure first that all other pd-servers are stopped.",
  ),
};
