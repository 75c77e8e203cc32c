/** The AUTO_INCREMENT counter in the text of SHOW CREATE TABLE. */
/** The number that the next row gets; 0 if the text does not say. */
export declare function nextNumberOf(create: string): bigint;
export declare function withoutNextNumber(create: string): string;
