/** "Emoji" stands for every character that three-byte UTF-8 lacks, in which servers print definitions. */
const emoji = /[\u{10000}-\u{10ffff}]/gu;

export const withEmojiLost = (text: string): string => text.replaceAll(emoji, "?");

export const hasEmoji = (text: string): boolean => text.search(emoji) >= 0;
