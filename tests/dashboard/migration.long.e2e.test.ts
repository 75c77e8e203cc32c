import { nodeWorld } from "@skein/base";
import { type DatabaseServer, openSql, startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { launchBrowser } from "../support/browser.ts";
import { MigrationCluster } from "../support/cluster.ts";
import { visit } from "./visit.ts";

const world = nodeWorld();
const password = "never-shown-4711";
const markup = "<b>shop[1]";
const formOf = ({ host, port, user }: DatabaseServer) => ({ Host: host, Port: port, User: user, Password: password });

test("a migration from an empty cluster to its removal, in a browser", async () => {
  await using source = await startMariadb(world, { password });
  await using target = await startMariadb(world, { password });
  await using from = await openSql(source);
  await using to = await openSql(target);
  await using cluster = await MigrationCluster.start({ workers: 1 });
  await cluster.ready();
  const create = `CREATE DATABASE \`${markup}\`; USE \`${markup}\`; CREATE TABLE orders (id INT PRIMARY KEY)`;
  await from.query(
    `${create}; INSERT INTO orders SELECT seq FROM seq_1_to_900; CREATE TABLE notes (a INT); SET GLOBAL binlog_format = 'MIXED'`,
  );
  await to.query(`${create}; BEGIN; INSERT INTO orders VALUES (1)`);
  await using browser = await launchBrowser();
  const { page, press, confirm, fill, see, look, go, received } = await visit(browser, cluster.masters[0]?.address ?? "");

  await press("Add source");
  await fill({ Name: "orders-db", ...formOf(source), Password: "wrong" });
  await press("Connect and add");
  await see("Access denied");
  await look("source");
  await fill({ Password: password });
  await confirm("Connect and add");

  await press("New task");
  await fill({ "Task name": "shop" });
  await press("Next");
  await page.getByLabel(markup).press("Space");
  await press("Next");
  await fill(formOf(target));
  await press("Run checks");
  await see(/Failed: .*binlog_format/);
  await look("checks");
  await from.query("SET GLOBAL binlog_format = 'ROW'");
  await press("Check again");
  await confirm("Start task");

  await page.getByText(/Tables to go: 1 of 2/).press("Enter");
  await see("holds a row lock");
  await page.waitForResponse(/overview/);
  expect(await page.locator("details[open] summary:focus").count()).toBe(1);
  await look("copy");
  await to.query("ROLLBACK");
  await see(/Lag over the last/);

  await to.query("CREATE DATABASE unrelated; INSERT INTO orders VALUES (1000)");
  await from.query("CREATE DATABASE unrelated; DROP DATABASE unrelated; INSERT INTO orders VALUES (1000)");
  await see(/Duplicate entry/);
  await see(/Next: .*conflicting row/);
  await look("error");
  expect(await to.query("SHOW DATABASES LIKE 'unrelated'")).toHaveLength(1);
  expect(await page.locator("b").count()).toBe(0);
  await to.query("DELETE FROM orders WHERE id = 1000");
  await press("Resume task shop");
  await confirm("Resume");
  await see("Rows per second");

  await to.query("CREATE INDEX extra ON orders (id)");
  await from.query("ALTER TABLE orders ADD size INT");
  await see(/Warning 26107: .*index extra is only in the target/);
  await look("warning");

  await go("Members");
  await see("leader");
  await look("members");
  await go("Tasks");
  await press("Remove task shop");
  await see("The target keeps its tables");
  await page.keyboard.press("Enter");
  await page.keyboard.press("Escape");
  expect(await cluster.subtask("shop")).toMatchObject({ stage: "Running" });
  await press("Remove task shop");
  await confirm("Remove");
  await see("There are no tasks yet.");
  expect(await received()).not.toContain(password);

  await cluster.masters[0]?.kill("SIGKILL");
  await page.getByRole("alert").getByText("Not updated since").waitFor();
});
