/**
 * What upstream PD serves and this program does not: each route says so with a coded error and what to do instead, as a script that
 * asks for it must not take silence for success.
 */
import { pdErrors } from "../errors.ts";
import { api, type HttpMethod, type HttpRoute, refusal } from "./http-routes.ts";

interface Unserved {
  readonly path: string;
  readonly methods: readonly HttpMethod[];
  readonly what: string;
  /** A whole sentence. */
  readonly instead: string;
}

const plugins = {
  what: "Loading of plugins (shared objects of Go programs)",
  instead: "Add a built-in scheduler: pd-ctl scheduler add --help.",
} as const;

const unserved: readonly Unserved[] = [
  { path: `${api}/plugin`, methods: ["POST", "DELETE"], ...plugins },
  {
    path: `${api}/tso/allocator/transfer/:name`,
    methods: ["POST"],
    what: "An allocator of timestamps for each data centre",
    instead: "All timestamps come from the leader; to move it: pd-ctl member leader transfer.",
  },
];

export function unservedRoutes(): readonly HttpRoute[] {
  return unserved.flatMap(({ path, methods, what, instead }) =>
    methods.map(
      (method): HttpRoute => ({
        method,
        path,
        handle: () => {
          throw refusal(501, pdErrors.unsupported([what, instead]).detail);
        },
      }),
    ),
  );
}
