/** Folders in one small file. Blocks of zeros are left out, and equal blocks in a row are stored once, so whole disks fit. */
import { mkdir, mkdtemp, open, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { onTestFinished } from "vitest";

type Run = [offset: number, count: number, base64: string];
type Packed = Record<string, { readonly bytes: number; readonly runs: readonly Run[] }>;

const blockBytes = 4096;

/** Makes the content of a file in `testdata`. `paths` are relative to `root`. */
export async function packFiles(root: string, paths: readonly string[]): Promise<Uint8Array> {
  const packed: Packed = {};
  const zeros = Buffer.alloc(blockBytes);
  for (const path of paths) {
    await using file = await open(join(root, path));
    const runs: Run[] = [];
    let offset = 0;
    for await (const chunk of file.createReadStream({ highWaterMark: 1024 * blockBytes, autoClose: false }) as AsyncIterable<Buffer>)
      for (let at = 0; at < chunk.length; at += blockBytes, offset += blockBytes) {
        const block = chunk.subarray(at, at + blockBytes);
        if (block.equals(zeros)) continue;
        const [last, text] = [runs.at(-1), block.toString("base64")];
        if (last?.[2] === text && last[0] + last[1] * blockBytes === offset) last[1]++;
        else runs.push([offset, 1, text]);
      }
    packed[path] = { bytes: (await file.stat()).size, runs };
  }
  return brotliCompressSync(JSON.stringify(packed), { params: { [constants.BROTLI_PARAM_LGWIN]: 24 } });
}

/** Unpacks a file of `testdata` into a folder that is removed after the test. */
export async function unpackOldData(name: string): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), "skein-old-data-"));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  const packed = JSON.parse(brotliDecompressSync(await readFile(new URL(`testdata/${name}.br`, import.meta.url))).toString()) as Packed;
  for (const [path, { bytes, runs }] of Object.entries(packed)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await using file = await open(join(root, path), "w");
    await file.truncate(bytes);
    for (const [offset, count, text] of runs) {
      const block = Buffer.from(text, "base64");
      await file.write(Buffer.alloc(count * block.length, block), 0, count * block.length, offset);
    }
  }
  return root;
}
