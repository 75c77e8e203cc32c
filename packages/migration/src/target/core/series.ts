/** "10.11" of "10.11.19-MariaDB". Defaults and grammar change only between series. */
export const seriesOf = ({ serverVersion }: { readonly serverVersion: string }): string => serverVersion.split(".", 2).join(".");
