// Prints after Vitest's summary why tests were skipped: each reason once, with its count of tests.
import type { Reporter, TestCase, TestModule, Vitest } from 'vitest/node';
import { NOT_INSTALLED } from '../../src/cluster/node/runtime/skip-reasons.fixture.ts';

export function skipReporter(): Reporter {
  let vitest: Vitest;
  return {
    onInit: (started) => void (vitest = started),
    onTestRunEnd(modules, _errors, ending) {
      // A name filter or an interruption skips tests too, although nothing is missing.
      const isPartial = !!vitest.getGlobalTestNamePattern() || ending === 'interrupted';
      const lines = linesFor(modules, { isPartial });
      if (lines.length > 0) vitest.logger.log(['Skipped tests:', ...lines, ''].join('\n'));
    },
  };
}

/** Each line begins with a number, so .ci/steps.sh takes none for Vitest's summary. */
function linesFor(modules: readonly TestModule[], { isPartial }: { isPartial: boolean }): string[] {
  const counts = new Map<string, number>();
  for (const file of modules) {
    // A failed `beforeAll` skips the tests of its suite.
    const isExplained = isPartial || file.state() === 'failed';
    const unexplained = isExplained ? [] : [`see the conditions in ${file.relativeModuleId}`];
    for (const skipped of file.children.allTests('skipped')) {
      for (const reason of reasonsOf(skipped) ?? unexplained)
        counts.set(reason, (counts.get(reason) ?? 0) + 1);
    }
  }
  return [...counts]
    .toSorted(([first, many], [second, others]) => others - many || first.localeCompare(second))
    .map(([reason, count]) => `${String(count).padStart(5)}  ${reason}`);
}

/** A test that lacks several programs counts for each of them. */
function reasonsOf(skipped: TestCase): string[] | undefined {
  const result = skipped.result();
  const reason = (result.state === 'skipped' && result.note) || skipped.meta().skipReason;
  if (!reason) return undefined;
  if (!reason.startsWith(NOT_INSTALLED)) return [reason];
  const programs = reason.slice(NOT_INSTALLED.length).split(', ');
  return programs.map((program) => `${program} is missing`);
}
