import type { Access } from "./privileges.ts";

/** For the server's own work, after it has checked the privileges of whoever asked for it. */
export const fullAccess: Access = {
  account: { user: "", host: "" },
  has: () => true,
  require() {},
  canSee: () => true,
  of: () => fullAccess,
};
