export const isRemote = (address: string): boolean => /^https?:\/\//i.test(address);

export const withoutPassword = (text: string): string => text.replace(/(:\/\/[^/:]*):[^/]*@/, "$1:******@");
