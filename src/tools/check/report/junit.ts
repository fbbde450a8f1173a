// The report of `ordinal check` as JUnit XML, which CI systems display.
import type { CheckReport, ScenarioResult } from '../plan/report.ts';
import { escapeMarkup } from './escape-markup.ts';
import { failureText, findingLines, nextStepLines, statelessLines, storeLine } from './text.ts';

export function junitReport(report: CheckReport): string {
  const { scenarios, stores, seconds } = report;
  const lines = [
    ...stores.map(storeLine),
    ...statelessLines(report),
    ...findingLines(report),
    ...nextStepLines(report),
  ];
  const summary = escapeMarkup(lines.join('\n'));
  const count = (isCounted: (scenario: ScenarioResult) => unknown) =>
    scenarios.filter(isCounted).length;
  const totals = [
    `tests="${scenarios.length}"`,
    `failures="${count(({ result }) => result === 'failed')}"`,
    `errors="${count(({ isError, result }) => isError || result === 'unverified')}"`,
    `skipped="${count(({ result, isError }) => result === 'skipped' && !isError)}"`,
    `time="${seconds}"`,
  ].join(' ');
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites ${totals}>`,
    `  <testsuite name="ordinal check" ${totals}>`,
    ...scenarios.map(
      (result) =>
        `    <testcase classname="ordinal check" name="${result.name}" time="${result.seconds}">${propertiesOf(result)}${outcomeOf(result, summary)}</testcase>`,
    ),
    `    <system-out>${summary}</system-out>`,
    '  </testsuite>',
    '</testsuites>\n',
  ].join('\n');
}

function propertiesOf({ stores }: ScenarioResult): string {
  const properties = stores.map(
    ({ store, verified }) =>
      `<property name="verified ${escapeMarkup(store)}" value="${verified}"/>`,
  );
  return properties.length > 0 ? `<properties>${properties.join('')}</properties>` : '';
}

function outcomeOf(scenario: ScenarioResult, summary: string): string {
  const { result, failures, skipReason, isError, rerun } = scenario;
  if (result === 'unverified')
    return `<error type="unverified" message="The data of a store was not verified.">${summary}</error>`;
  const [first] = failures;
  if (first) {
    const text = escapeMarkup(
      [...failures.map((failure) => failureText(failure)), rerun].join('\n\n'),
    );
    return `<failure type="${first.reason}" message="${escapeMarkup(first.message)}">${text}</failure>`;
  }
  if (skipReason === undefined) return '';
  return `<${isError ? 'error' : 'skipped'} message="${escapeMarkup(skipReason)}"/>`;
}
