import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { parseObjectUrl } from "../../config/object-url.ts";
import { ObjectFolder } from "./object-folder.ts";

test("all parts of an upload but the last have one size", async () => {
  const parts: Buffer[] = [];
  let claim = "";
  await using store = createServer((request, response) => {
    void buffer(request).then((body) => {
      const { pathname, searchParams } = new URL(request.url ?? "", "http://store");
      if (searchParams.has("partNumber")) parts.push(body);
      else if (request.method === "PUT") claim = pathname.slice("/b/".length);
      response.end(`<Result><UploadId>1</UploadId>${claim && `<Contents><Key>${claim}</Key></Contents>`}</Result>`);
    });
  }).listen(0, "127.0.0.1");
  await once(store, "listening");
  const url = parseObjectUrl(`s3://b?endpoint=http://127.0.0.1:${(store.address() as AddressInfo).port}&access-key=k&secret-access-key=s`);
  using folder = new ObjectFolder(nodeWorld(), url, new AbortController().signal);
  await using file = await (await folder.claim()).create("d.t.0.sql");
  const mib = 2 ** 20;
  const pieces = [5, 4, 17, 1].map((size) => Buffer.alloc(size * mib, size));
  for (const piece of pieces) await file.append(piece);
  await file.finish();
  expect(parts.map(({ length }) => length / mib)).toEqual([8, 8, 8, 3]);
  expect(Buffer.concat(parts).equals(Buffer.concat(pieces))).toBe(true);
});
