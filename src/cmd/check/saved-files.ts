// Writes and reads the schedules and the histories that `ordinal check` saves.
import { existsSync, writeFileSync } from 'node:fs';
import { isJsonObject } from '../../core/api/meta/object.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { readUserFile, readYamlMapping } from '../../core/user-files/user-file.ts';
import { reportOf, type CheckRecord } from '../../tools/check/plan/check-report.ts';
import { HISTORY_FORMATS } from '../../tools/check/plan/history.ts';
import { RUN_DESCRIPTIONS } from '../../tools/check/plan/report.ts';
import { scheduleProblem, type Schedule } from '../../tools/check/plan/schedules/schedule.ts';
import { findingLines } from '../../tools/check/report/text.ts';
import { inputError } from '../../tools/lint/render/application-source.ts';

const SCHEDULE_FORMAT = 1;
const SCHEDULE_MIB_MAX = 1;
const HISTORY_MIB_MAX = 256;

const fileOf = (path: string, mibMax: number) =>
  ({ path, name: path, mibMax, code: 'ORD_CHECK_INPUT' }) as const;

export function readSchedule(path: string): Schedule {
  const { format, steps } = readYamlMapping(fileOf(path, SCHEDULE_MIB_MAX));
  const problem =
    format === SCHEDULE_FORMAT ? scheduleProblem(steps) : `"format" must be ${SCHEDULE_FORMAT}`;
  if (problem !== undefined) throw inputError(`${path} is not a schedule: ${problem}`);
  return steps as unknown as Schedule;
}

/** Returns the name of a new file in the current folder. An earlier finding is never replaced. */
export function saveSchedule(steps: Schedule, seed: number): string {
  let file = `ordinal-schedule-${seed}.json`;
  for (let number = 2; existsSync(file); number++) file = `ordinal-schedule-${seed}-${number}.json`;
  const lines = steps.map((step) => `    ${JSON.stringify(step)}`).join(',\n');
  writeFileSync(file, `{\n  "format": ${SCHEDULE_FORMAT},\n  "steps": [\n${lines}\n  ]\n}\n`);
  return file;
}

export const saveRecord = (path: string, record: CheckRecord): void =>
  writeFileSync(path, `${JSON.stringify(record)}\n`);

export function readRecord(path: string): CheckRecord {
  const text = readUserFile(fileOf(path, HISTORY_MIB_MAX));
  try {
    const record = JSON.parse(text) as CheckRecord;
    const isKnown = (item: unknown) =>
      isJsonObject(item) &&
      HISTORY_FORMATS.some((format) => format === item['format']) &&
      typeof item['name'] === 'string' &&
      Object.hasOwn(RUN_DESCRIPTIONS, item['name']);
    if (
      !Array.isArray(record.histories) ||
      !record.histories.every(isKnown) ||
      !Array.isArray(record.notes)
    ) {
      throw new Error(`it needs histories of format ${HISTORY_FORMATS.join(' or ')}`);
    }
    // Validates the record by building its report, which reads every field.
    findingLines(reportOf(record, () => ''));
    return record;
  } catch (error) {
    throw inputError(
      `${path} is not a history of \`ordinal check --save-history\`: ${errorMessage(error)}`,
    );
  }
}
