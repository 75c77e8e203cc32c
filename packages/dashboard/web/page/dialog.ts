/** Every change goes through a dialog, which says what will happen before it offers the button that does it. */
import { type Content, show, tag } from "./dom.ts";
import { button, problem, row } from "./widgets.ts";

export interface Answers {
  one(name: string): string;
  all(name: string): string[];
}

export interface Step {
  readonly title: string;
  readonly content: Content;
  readonly back?: () => Step;
  /** Without it, the dialog only informs. */
  readonly action?: {
    readonly label: string;
    readonly isDestructive?: boolean;
    /** Returns the next step, or null to close. `closed` aborts when the user leaves. */
    readonly run: (answers: Answers, closed: AbortSignal) => Promise<Step | null>;
  };
}

/** Sent to `window` when a dialog has closed, since the cluster may have changed. */
export const changedEvent = "skein-changed";

export function openDialog(first: Step): void {
  const dialog = document.body.appendChild(document.createElement("dialog"));
  const closed = new AbortController();
  dialog.addEventListener("close", () => {
    closed.abort();
    dialog.remove();
    window.dispatchEvent(new Event(changedEvent));
  });
  dialog.showModal();
  enter(dialog, first, closed.signal);
}

function enter(dialog: HTMLDialogElement, { title, content, back, action }: Step, closed: AbortSignal): void {
  const form = document.createElement("form");
  let isBusy = false;
  const draw = (status: Content) =>
    show(form, [
      tag("h2", { tabindex: -1 }, title),
      content,
      tag("div", { role: "status" }, status),
      row(
        action && tag("button", { class: action.isDestructive ? "bad" : "primary", "aria-disabled": String(isBusy) }, action.label),
        back && !isBusy && button("Back", () => enter(dialog, back(), closed)),
        button(action === undefined || isBusy ? "Close" : "Cancel", () => dialog.close()),
      ),
    ]);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    if (isBusy || action === undefined) return;
    isBusy = true;
    draw("Working…");
    action.run(answersOf(new FormData(form)), closed).then(
      (next) => (next === null ? dialog.close() : enter(dialog, next, closed)),
      (error: Error) => {
        isBusy = false;
        draw(problem(error.message));
      },
    );
  });
  draw(null);
  dialog.ariaLabel = title;
  dialog.replaceChildren(form);
  // Not the button: a second Enter must not confirm a plan that nobody has read.
  form.querySelector("h2")?.focus();
}

function answersOf(data: FormData): Answers {
  const all = (name: string) => data.getAll(name).filter((value) => typeof value === "string");
  return { all, one: (name) => all(name)[0] ?? "" };
}

/** A button that shows a plan and, once that is confirmed, carries it out. */
export function planned(label: string, subject: string, plan: Content, run: () => Promise<unknown>, isDestructive = false): Content {
  const action = { label, isDestructive, run: () => run().then(() => null) };
  const opener = button(label, () => openDialog({ title: `${label} ${subject}?`, content: plan, action }));
  return { ...opener, attributes: { ...opener.attributes, "aria-label": `${label} ${subject}` } };
}
