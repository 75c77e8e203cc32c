/**
 * Rejects `import_sstpb.ImportSST` with an explanation. By default, a SQL layer uses it to add indexes. It retries for minutes and then
 * shows the last error, so that message must say which setting to turn off.
 */
import { clientStream, type Implementation, implement, message, RpcError, service, unary } from "@skein/rpc";

/** Fields are ignored: nothing is taken. */
const Anything = message<Readonly<Record<string, never>>>("import_sstpb.Anything", {});

export const importSst = service("import_sstpb.ImportSST", {
  SwitchMode: unary(Anything, Anything),
  Upload: clientStream(Anything, Anything),
  Write: clientStream(Anything, Anything),
  Download: unary(Anything, Anything),
  Ingest: unary(Anything, Anything),
  MultiIngest: unary(Anything, Anything),
});

const refusalText = "this store cannot ingest files: set global tidb_ddl_enable_fast_reorg = off to build indexes with transactions";

export function refuseImports(): Implementation {
  const refuse = () => {
    throw new RpcError("unimplemented", refusalText);
  };
  return implement(importSst, {
    SwitchMode: refuse,
    Upload: refuse,
    Write: refuse,
    Download: refuse,
    Ingest: refuse,
    MultiIngest: refuse,
  });
}
