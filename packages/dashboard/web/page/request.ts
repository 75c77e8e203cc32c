const readMsMax = 15_000;
const changeMsMax = 600_000;

export type Request = <T>(method: "GET" | "POST" | "DELETE", path: string, body?: object) => Promise<T>;

/** `base` is relative to the page. A refusal is thrown with the server's own words. */
export function requestsTo(base: string): Request {
  return async (method, path, body) => {
    const response = await fetch(base + path, {
      method,
      cache: "no-store",
      signal: AbortSignal.timeout(method === "GET" ? readMsMax : changeMsMax),
      ...(body === undefined ? {} : { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
    }).catch((cause: unknown) => {
      throw new Error(`The server does not answer.${method === "GET" ? "" : " The request may still have taken effect."}`, { cause });
    });
    const value = response.headers.get("content-type")?.includes("json") ? await response.json() : await response.text();
    if (response.ok) return value;
    throw new Error((typeof value === "string" ? value : (value.error_msg ?? value.error ?? value.msg)) || `HTTP ${response.status}`);
  };
}
