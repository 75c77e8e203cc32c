/** Dump files in an S3-compatible store. Nothing is staged on disk, and each open file holds one part in memory. */
import { type CompletedPart, type PutObjectRequest, S3 } from "@aws-sdk/client-s3";
import { copyBytes, timeLimit, unlessAborted, type World } from "@skein/base";
import type { ObjectUrl } from "../../config/object-url.ts";
import { dmErrors } from "../../errors.ts";
import { isNamedLikeDump } from "./core/dump-files.ts";
import { claimLost, type DumpClaim, type DumpFolder, type DumpWriter, isClaimName, metadataFirst, newClaimName } from "./dump-folder.ts";

/** Stores take parts of at least 5 MiB, and some only if all but the last have one size. */
const partBytes = 8 * 1024 * 1024;
const rangeBytes = 2 * 1024 * 1024;
const requestMsMax = 120_000;
const cleanUpMsMax = 3000;

type Sending = { readonly abortSignal: AbortSignal };

export class ObjectFolder implements DumpFolder {
  readonly path: string;
  readonly #world: World;
  readonly #url: ObjectUrl;
  readonly #signal: AbortSignal;
  readonly #client: S3;

  constructor(world: World, url: ObjectUrl, signal: AbortSignal) {
    this.path = `s3://${url.bucket}/${url.prefix}`.replace(/\/$/, "");
    this.#world = world;
    this.#url = url;
    this.#signal = signal;
    this.#client = clientFor(url);
  }

  async list(): Promise<ReadonlyMap<string, number> | null> {
    const files = [...(await this.#entries())].filter(([name]) => !isClaimName(name));
    return files.length === 0 ? null : new Map(files);
  }

  async #entries(start = ""): Promise<Map<string, number>> {
    const { bucket: Bucket, prefix } = this.#url;
    const sizes = new Map<string, number>();
    let token: string | undefined;
    do {
      const request = { Bucket, Prefix: prefix + start, Delimiter: "/", ContinuationToken: token };
      const page = await this.#send("list", "", (sending) => this.#client.listObjectsV2(request, sending));
      for (const { Key = "", Size = 0 } of page.Contents ?? []) sizes.set(Key.slice(prefix.length), Size);
      token = page.IsTruncated === true ? page.NextContinuationToken : undefined;
    } while (token !== undefined);
    return sizes;
  }

  /** In ranges, so that a slow target keeps no response open. Fails if the file is replaced meanwhile. */
  async *read(name: string, from: number): AsyncIterable<Uint8Array> {
    const place = this.#place(name);
    const { ContentLength = 0, ETag } = await this.#send("read", name, (sending) => this.#client.headObject(place, sending));
    for (let offset = from; offset < ContentLength; offset += rangeBytes) {
      const end = Math.min(ContentLength, offset + rangeBytes);
      yield await this.#send("read", name, async (sending) => {
        const { Body } = await this.#client.getObject({ ...place, IfMatch: ETag, Range: `bytes=${offset}-${end - 1}` }, sending);
        const bytes = await Body?.transformToByteArray();
        if (bytes?.length !== end - offset) throw new Error(`the store did not send bytes ${offset} to ${end}`);
        return bytes;
      });
    }
  }

  async #write(name: string, Body: Uint8Array | string): Promise<void> {
    await this.#send("write", name, (sending) => this.#client.putObject({ ...this.#newObject(name), Body }, sending));
  }

  async #create(name: string, confirmClaim: () => Promise<void>): Promise<DumpWriter> {
    const client = this.#client;
    const { UploadId } = await this.#send("write", name, (sending) => client.createMultipartUpload(this.#newObject(name), sending));
    const upload = { ...this.#place(name), UploadId };
    const Parts: CompletedPart[] = [];
    let pending = { pieces: [] as Uint8Array[], sizeBytes: 0 };
    let isFinished = false;
    const flush = async () => {
      const bytes = Buffer.concat(pending.pieces);
      const part = { ...upload, PartNumber: Parts.length + 1, Body: bytes.subarray(0, partBytes) };
      const rest = bytes.subarray(partBytes);
      pending = { pieces: [copyBytes(rest)], sizeBytes: rest.length };
      const { ETag } = await this.#send("write", name, (sending) => client.uploadPart(part, sending));
      Parts.push({ PartNumber: part.PartNumber, ETag });
    };
    return {
      append: async (data) => {
        pending.pieces.push(copyBytes(data));
        pending.sizeBytes += data.length;
        while (pending.sizeBytes > partBytes) await flush();
      },
      finish: async () => {
        await flush();
        await confirmClaim();
        await this.#send("write", name, (sending) => client.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } }, sending));
        isFinished = true;
      },
      [Symbol.asyncDispose]: async () => {
        if (isFinished) return;
        // A failure here must not hide the error that ended the upload.
        await this.#within(cleanUpMsMax, [], (sending) => client.abortMultipartUpload(upload, sending)).catch((error: unknown) =>
          this.#world.log.warn("an unfinished upload is left in the store", { path: this.path, name, error }),
        );
      },
    };
  }

  /** Its prefix names the source. Not every store has conditional writes, so the claim is confirmed before each file appears. */
  async claim(): Promise<DumpClaim> {
    const own = newClaimName(this.#world);
    await this.remove(isNamedLikeDump);
    await this.#write(own, this.path);
    const confirmClaim = async () => {
      if (!(await this.#entries(own)).has(own)) throw claimLost(this.path);
    };
    const write: DumpClaim["write"] = async (name, data) => {
      await confirmClaim();
      await this.#write(name, data);
    };
    return {
      write,
      create: (name) => this.#create(name, confirmClaim),
      finish: async (metadata) => {
        await write("metadata", metadata);
        // An account may only add objects, and the dump is complete.
        await this.#delete(own).catch((error: unknown) =>
          this.#world.log.warn("the mark of a running dump is left in the store", { error }),
        );
      },
    };
  }

  async remove(isUnwanted: (name: string) => boolean): Promise<void> {
    for (const name of (await this.#entries()).keys().filter(isClaimName)) await this.#delete(name);
    for (const name of metadataFirst([...(await this.#entries()).keys()].filter(isUnwanted))) await this.#delete(name);
  }

  async #delete(name: string): Promise<void> {
    await this.#send("delete", name, (sending) => this.#client.deleteObject(this.#place(name), sending));
  }

  [Symbol.dispose](): void {
    this.#client.destroy();
  }

  #place(name: string) {
    return { Bucket: this.#url.bucket, Key: this.#url.prefix + name };
  }

  #newObject(name: string) {
    const { acl: ACL, "storage-class": StorageClass, sse: ServerSideEncryption, "sse-kms-key-id": SSEKMSKeyId } = this.#url.options;
    const settings = { ACL, StorageClass, ServerSideEncryption, SSEKMSKeyId };
    return { ...this.#place(name), ...(settings as Pick<PutObjectRequest, keyof typeof settings>) };
  }

  async #send<T>(verb: string, name: string, request: (sending: Sending) => Promise<T>): Promise<T> {
    try {
      return await this.#within(requestMsMax, [this.#signal], request);
    } catch (error) {
      this.#signal.throwIfAborted();
      throw dmErrors.objectStore([verb, `${this.path}/${name}`], error);
    }
  }

  async #within<T>(limitMs: number, signals: readonly AbortSignal[], request: (sending: Sending) => Promise<T>): Promise<T> {
    using limit = timeLimit(this.#world.clock, limitMs, signals, () => new Error(`no answer within ${limitMs / 1000} s`));
    const abortSignal = limit.signal;
    return await unlessAborted(request({ abortSignal }), abortSignal);
  }
}

/** With an endpoint and keys in the URL, the library contacts nothing else. Without keys, it uses AWS's usual credential sources. */
function clientFor({ options }: ObjectUrl): S3 {
  const { endpoint, "access-key": accessKeyId, "secret-access-key": secretAccessKey = "", "session-token": sessionToken } = options;
  const token = sessionToken === undefined ? {} : { sessionToken };
  return new S3({
    region: options.region || "us-east-1",
    defaultsMode: "standard",
    maxAttempts: 5,
    forcePathStyle: (options["force-path-style"] ?? String(endpoint !== undefined)) === "true",
    // Many compatible stores reject the newer checksum headers. Signed requests carry a hash of their body anyway.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    ...(endpoint === undefined ? { followRegionRedirects: true } : { endpoint }),
    ...(accessKeyId === undefined ? {} : { credentials: { accessKeyId, secretAccessKey, ...token } }),
  });
}
