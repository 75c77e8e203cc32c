/** The dashboard. The view is in the address, so that it can be shared. */
import { changedEvent, openDialog } from "./dialog.ts";
import { type Content, show, tag } from "./dom.ts";
import { migration } from "./migration/migration.ts";
import { regions } from "./regions/regions.ts";
import { button, card, field, notice, text } from "./widgets.ts";

const refreshMs = 2000;

const find = (selector: string) => document.querySelector(selector) as HTMLElement;
const [own, other] = document.documentElement.dataset["part"] === "regions" ? [regions, migration] : [migration, regions];
const titles = [...own.views, other.title];
const addressOf = (title: string) => `#${title.toLowerCase().replaceAll(" ", "-")}`;

let views: Readonly<Record<string, Content>> = {};
let loadedAt = "";
let latestRequest = 0;

function draw(): void {
  const current = titles.find((title) => addressOf(title) === location.hash) ?? titles[0] ?? "";
  document.title = `${current} · Skein`;
  show(
    find("nav"),
    titles.map((title) => tag("a", { href: addressOf(title), "aria-current": title === current && "page" }, title)),
  );
  show(find("main"), [tag("h1", {}, current), current === other.title ? elsewhere() : (views[current] ?? text("Waiting for the server…"))]);
}

/** The page talks only to the server it came from, so the other part is a link. */
function elsewhere(): Content {
  const value = localStorage.getItem(other.server) ?? "";
  const open = () =>
    openDialog({
      title: `Open a ${other.server}`,
      content: field("Address", "address", { type: "url", pattern: "https?://.+", placeholder: other.exampleAddress, value }),
      action: {
        label: "Open",
        run: async (answers) => {
          localStorage.setItem(other.server, answers.one("address"));
          location.assign(new URL("/dashboard/", answers.one("address")));
          return null;
        },
      },
    });
  return card(
    `Served by ${other.server}`,
    button("Open", open),
    text(`This is a ${own.server}. Every ${other.server} shows its own cluster on this page.`),
  );
}

async function refresh(): Promise<void> {
  const request = ++latestRequest;
  const loaded = await own.load().catch((error: Error) => error);
  if (request !== latestRequest) return;
  const hasFailed = loaded instanceof Error;
  find("main").classList.toggle("stale", hasFailed);
  show(find("#problem"), hasFailed && notice("bad", `${loadedAt && `Not updated since ${loadedAt}. `}${loaded.message}`, own.advice));
  if (hasFailed) return;
  views = loaded;
  loadedAt = new Date().toLocaleTimeString();
  draw();
}

window.addEventListener("hashchange", () => {
  draw();
  find("main").focus({ preventScroll: true });
});
window.addEventListener(changedEvent, () => void refresh());
draw();
for (;;) {
  if (loadedAt === "" || (!document.hidden && find("#live").matches(":checked"))) await refresh();
  await new Promise((resolve) => setTimeout(resolve, refreshMs));
}
