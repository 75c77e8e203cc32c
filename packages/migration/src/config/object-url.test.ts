import { expect, test } from "vitest";
import { parseObjectUrl } from "./object-url.ts";
import { maskSecrets } from "./secrets.ts";

const url = "s3://b/p/q?endpoint=http://127.0.0.1:9000&access_key=k&secret-access-key=a+b%2Fc";

test("options take either spelling, and a plus sign stays", () => {
  const options = { endpoint: "http://127.0.0.1:9000", "access-key": "k", "secret-access-key": "a+b/c" };
  expect(parseObjectUrl(url)).toEqual({ bucket: "b", prefix: "p/q/", options });
});

test.each(["gs://b", "s3://", `${url}&endpont=x`, "s3://b?access-key=k", "s3://b?endpoint=host:1", maskSecrets(url)])(
  "%s is refused",
  (dir) => {
    expect(() => parseObjectUrl(dir)).toThrow("code=38171");
  },
);
