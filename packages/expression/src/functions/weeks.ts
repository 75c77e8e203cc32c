import { dayNumber, type Moment, weekdayOf } from "../values/calendar.ts";

export const dayOfYear = (moment: Moment): number => dayNumber(moment) - dayNumber({ year: moment.year, month: 1, day: 1 }) + 1;

/** The modes of WEEK() in which week 1 is the first with four days in the year; in the others it is the first whole week. */
const fourDayModes = [1, 3, 4, 6];

/** The day number on which week 1 starts. In odd modes weeks start on Monday, otherwise on Sunday. */
export function firstWeekStart(year: number, mode: number): number {
  const dayInWeek = dayNumber({ year, month: 1, day: fourDayModes.includes(mode & 7) ? 4 : 7 });
  return dayInWeek - weekdayOf(mode & 1 ? dayInWeek : dayInWeek + 1);
}

const weekWithin = (year: number, moment: Moment, mode: number): number =>
  Math.floor((dayNumber(moment) - firstWeekStart(year, mode)) / 7) + 1;

/** Days around New Year may belong to a week of the neighbouring year. */
export function yearAndWeek(moment: Moment, mode: number): { year: number; week: number } {
  const year = [moment.year + 1, moment.year].find((each) => weekWithin(each, moment, mode) >= 1) ?? moment.year - 1;
  return { year, week: weekWithin(year, moment, mode) };
}

export const weekOf = (moment: Moment, mode: number): number =>
  mode & 2 ? yearAndWeek(moment, mode).week : weekWithin(moment.year, moment, mode);
