// The report of `ordinal check` as JUnit XML, which CI systems display.
import type { CheckReport, ScenarioResult } from '../plan/report.ts';
import { escapeMarkup } from './escape-markup.ts';
import { failureText } from './text.ts';

export function junitReport({ scenarios, seconds }: CheckReport): string {
  const count = (isCounted: (scenario: ScenarioResult) => unknown) =>
    scenarios.filter(isCounted).length;
  const totals = [
    `tests="${scenarios.length}"`,
    `failures="${count(({ result }) => result === 'failed')}"`,
    `errors="${count(({ isError }) => isError)}"`,
    `skipped="${count(({ result, isError }) => result === 'skipped' && !isError)}"`,
    `time="${seconds}"`,
  ].join(' ');
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites ${totals}>`,
    `  <testsuite name="ordinal check" ${totals}>`,
    ...scenarios.map(
      (one) =>
        `    <testcase classname="ordinal check" name="${one.name}" time="${one.seconds}">${outcomeOf(one)}</testcase>`,
    ),
    '  </testsuite>',
    '</testsuites>\n',
  ].join('\n');
}

function outcomeOf({ failures, skipReason, isError, rerun }: ScenarioResult): string {
  const [first] = failures;
  if (first) {
    const text = escapeMarkup([...failures.map((one) => failureText(one)), rerun].join('\n\n'));
    return `<failure type="${first.reason}" message="${escapeMarkup(first.message)}">${text}</failure>`;
  }
  if (skipReason === undefined) return '';
  return `<${isError ? 'error' : 'skipped'} message="${escapeMarkup(skipReason)}"/>`;
}
