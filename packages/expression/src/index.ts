/** SQL values, expressions and row scans. Pure, so that the SQL server and the stores can share it. */
export {};
