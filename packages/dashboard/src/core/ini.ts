/** Values by `section.key`. Grafana's dialect quotes with `"""` or backticks, which INI libraries for Node do not read. */
export function parseIni(text: string): Map<string, string> {
  const values = new Map<string, string>();
  let section = "";
  const lines = /^[ \t]*(?:\[(.*?)\]|([\w.-]+)[ \t]*=[ \t]*(?:"""([^]*?)"""(?!")|`([^`]*)`|"(.*)"|([^#;\r\n]*)))/gm;
  for (const [, header, key, tripleQuoted, backticked, quoted, bare = ""] of text.matchAll(lines)) {
    if (header === undefined) values.set(`${section}.${key}`, tripleQuoted ?? backticked ?? quoted ?? bare.trim());
    else section = header;
  }
  return values;
}
