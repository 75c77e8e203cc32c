/** An archive file holds a fixed range of one redo log, so archiving a part twice changes nothing. */

import { type AsmClient } from "../asm/asm-client.ts";
import { megabyte } from "../asm/core/catalog.ts";
import type { RedoPart } from "../redo/log-ring.ts";
import type { Archive } from "./arch-ini.ts";
import { findFile, keepNewest } from "./shared-files.ts";

export async function archiveRedo(files: AsmClient, archive: Archive, dbMagic: number, redo: RedoPart): Promise<void> {
  const { seqno, position, bytes } = redo;
  const formatted = new Date(redo.formattedMs).toISOString().replace(/\D/g, "").slice(0, 14);
  const fileBytes = archive.fileMb * megabyte;
  const prefix = `ARCHIVE_${dbMagic.toString(16)}_EP${seqno}_`;
  for (let done = 0; done < bytes.length;) {
    const offset = (position + done) % fileBytes;
    const startMb = (position + done - offset) / megabyte;
    const path = `${archive.folder}/${prefix}${formatted}_${String(startMb).padStart(10, "0")}_${archive.fileMb}.log`;
    if ((await findFile(files, path)) === undefined) {
      await files.call("create", { path, sizeBytes: 0 });
      if (archive.spaceMb > 0)
        await keepNewest(files, `${archive.folder}/${prefix}`, Math.max(2, Math.floor(archive.spaceMb / archive.fileMb)));
    }
    const part = bytes.subarray(done, done + fileBytes - offset);
    await using file = await files.open(path);
    await file.grow(offset + part.length);
    await file.write(offset, part);
    await file.sync();
    done += part.length;
  }
}
