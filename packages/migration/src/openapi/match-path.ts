const compiled = new Map<string, URLPattern>();

/** The names in `/tasks/{task-name}` from `/tasks/t1`, decoded; null when the path is another one. */
export function matchPath(template: string, path: string): Record<string, string> | null {
  const groups = compiled.getOrInsertComputed(template, compile).exec({ pathname: path })?.pathname.groups;
  if (groups === undefined) return null;
  try {
    return Object.fromEntries(Object.entries(groups).map(([name, text = ""]) => [name.replaceAll("$", "-"), decodeURIComponent(text)]));
  } catch {
    return null;
  }
}

/** The name of a group cannot contain `-`. */
function compile(template: string): URLPattern {
  return new URLPattern({ pathname: template.replaceAll(/\{(.+?)\}/g, (_, name: string) => `:${name.replaceAll("-", "$")}`) });
}
