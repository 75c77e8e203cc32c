/**
 * Views are descriptions of elements, and `show` changes only what differs. Focus, selections, typed text and a screen reader's place
 * therefore survive a refresh. Strings only ever become text nodes and attribute values.
 */
type Attributes = Readonly<Record<string, string | number | boolean | undefined>>;

export interface Tag {
  readonly name: keyof HTMLElementTagNameMap;
  /** An element is replaced, not reused, when its `data-key` changes. */
  readonly attributes: Attributes;
  readonly children: Content;
  readonly onClick?: () => void;
  /** Fills the element in place of `children`. */
  readonly draw?: (element: HTMLElement) => void;
}

export type Content = Tag | string | number | false | null | undefined | readonly Content[];

export const tag = (name: Tag["name"], attributes: Attributes = {}, ...children: Content[]): Tag => ({ name, attributes, children });

const shown = new WeakMap<Node, Tag>();

export function show(parent: Element, content: Content): void {
  const wanted = flatten(content);
  for (const [at, item] of wanted.entries()) {
    const present = parent.childNodes[at];
    const node = present !== undefined && fits(present, item) ? present : create(item);
    if (present === undefined) parent.append(node);
    else if (present !== node) present.replaceWith(node);
    if (typeof item !== "string") update(node as HTMLElement, item);
    else if (node.nodeValue !== item) node.nodeValue = item;
  }
  while (parent.childNodes.length > wanted.length) parent.lastChild?.remove();
}

/** Absent content keeps its place as empty text, so that its siblings do not move when it appears. */
function flatten(content: Content): (Tag | string)[] {
  if (content === false || content === null || content === undefined) return [""];
  if (typeof content !== "object") return [String(content)];
  return "name" in content ? [content] : content.flatMap(flatten);
}

const create = (item: Tag | string) => (typeof item === "string" ? new Text() : document.createElement(item.name));

function fits(node: Node, item: Tag | string): boolean {
  if (typeof item === "string") return node instanceof Text;
  const before = shown.get(node);
  return before?.name === item.name && before.attributes["data-key"] === item.attributes["data-key"];
}

function update(element: HTMLElement, item: Tag): void {
  const before = shown.get(element)?.attributes ?? {};
  for (const name of Object.keys({ ...before, ...item.attributes })) {
    const value = item.attributes[name];
    if (value === before[name]) continue;
    if (value === undefined || value === false) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? "" : String(value));
  }
  shown.set(element, item);
  if (item.onClick !== undefined) element.addEventListener("click", clicked);
  if (item.draw === undefined) show(element, item.children);
  else item.draw(element);
}

/** One listener for all elements, so that adding it again has no effect. */
function clicked({ currentTarget }: Event): void {
  shown.get(currentTarget as Node)?.onClick?.();
}
