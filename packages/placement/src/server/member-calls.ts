/** HTTP requests from one member of the placement driver to the others. */
import { request as httpRequest } from "node:http";
import type { TlsFiles, World } from "@skein/base";
import { api } from "./http-routes.ts";
import type { Member, Members } from "./members.ts";

const timeoutMs = 2000;

/** Whether the member answers 200 on one of its URLs. With a body, the request is a POST. */
export async function callMember(world: World, tls: TlsFiles | undefined, member: Member, path: string, body?: string): Promise<boolean> {
  for (const url of member.client_urls) if (await call(world, tls, url, path, body).catch(() => false)) return true;
  return false;
}

/** Writes a file to the data directory of every member. It does not retry: callers publish periodically. */
export class MemberFiles {
  readonly #world: World;
  readonly #tls: TlsFiles | undefined;
  readonly #members: Members;
  readonly #folder: string;
  /** One write per member at a time, so that an older text never replaces a newer one. */
  readonly #writing = new Map<bigint, Promise<void>>();
  /** The newest text, for members that were busy when it was published. */
  readonly #due = new Map<bigint, () => void>();
  readonly #failing = new Set<bigint>();
  /** The latest list that could be read. */
  #known: readonly Member[] = [];
  #begun = 0;
  #published = 0;
  #isClosed = false;

  constructor(world: World, tls: TlsFiles | undefined, members: Members, folder: string) {
    this.#world = world;
    this.#tls = tls;
    this.#members = members;
    this.#folder = folder;
  }

  /** Never rejects. */
  async publish(name: string, textFor: (members: readonly Member[]) => string): Promise<void> {
    const number = ++this.#begun;
    this.#known = await this.#members.list().catch(() => this.#known);
    if (number < this.#published) return; // a newer text overtook this one
    this.#published = number;
    const text = textFor(this.#known);
    for (const member of this.#known) {
      const id = member.member_id;
      const start = () => {
        this.#due.delete(id);
        if (!this.#isClosed) this.#writing.set(id, this.#write(member, name, text));
      };
      if (this.#writing.has(id)) this.#due.set(id, start);
      else start();
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#writing.values());
  }

  async #write(member: Member, name: string, text: string): Promise<void> {
    const id = member.member_id;
    try {
      if (id === this.#members.selfId) await this.#world.disk.writeFileAtomic(`${this.#folder}/${name}`, text);
      else if (!(await callMember(this.#world, this.#tls, member, `admin/persist-file/${name}`, text)))
        throw new Error("the member is unreachable or cannot write the file");
      this.#failing.delete(id);
    } catch (error) {
      if (!this.#failing.has(id)) this.#world.log.warn("a member's file is out of date; retrying", { member: member.name, name, error });
      this.#failing.add(id);
    }
    this.#writing.delete(id);
    this.#due.get(id)?.();
  }
}

async function call(world: World, tls: TlsFiles | undefined, url: string, path: string, body: string | undefined): Promise<boolean> {
  const { hostname, host, port, protocol } = new URL(url);
  const connection = await world.network.connect({
    host: hostname.replace(/^\[|\]$/g, ""),
    port: Number(port),
    timeoutMs,
    ...(protocol === "https:" && tls !== undefined ? { tls } : {}),
  });
  return await new Promise<boolean>((resolve) => {
    const timer = world.clock.timer(timeoutMs, () => connection.destroy());
    const request = httpRequest(
      {
        method: body === undefined ? "GET" : "POST",
        path: `${api}/${path}`,
        headers: { host, connection: "close" },
        createConnection: () => connection,
      },
      (answer) => {
        answer.resume();
        resolve(answer.statusCode === 200);
      },
    );
    request.once("error", () => resolve(false));
    request.once("close", () => {
      timer.cancel();
      connection.destroy();
      resolve(false);
    });
    request.end(body);
  });
}
