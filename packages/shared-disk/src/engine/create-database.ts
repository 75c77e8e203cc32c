import type { World } from "@skein/base";
import { type DataFile, inParallel } from "../pages/files.ts";
import { cellsBytes, linkCell, spacePage } from "../pages/page.ts";
import { PageFile } from "../pages/page-file.ts";
import { fixedPageCount } from "../tree/space.ts";

/** Each node also needs a log; see `formatLog`. */
export async function createDatabase({ random }: World, data: DataFile, pageBytes: number): Promise<void> {
  const file = await PageFile.create(data, pageBytes, random);
  await inParallel(
    Array.from({ length: fixedPageCount }, (_, id) => id),
    (id) => {
      const cells = id === spacePage ? [{ ...linkCell(0), stamp: fixedPageCount }] : [];
      return file.write(id, { lsn: 0, cells, bytes: cellsBytes(cells) });
    },
  );
  await file.sync();
}
