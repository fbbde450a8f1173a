// Tests that are skipped in each way, for skip-reporter.test.ts.
import { describe, test } from 'vitest';
import { skipWithout } from '../../../src/cluster/node/runtime/needs-tools.fixture.ts';
import { notInstalled, skipFor } from '../../../src/cluster/node/runtime/skip-reasons.fixture.ts';

test('runs', () => {});
test('needs a program', (context) => skipWithout(context, ['first-tool']));
test('needs two programs', (context) => skipWithout(context, ['first-tool', 'second-tool']));
test('needs root', skipFor('only root may mount'), () => {});
test.skipIf(true)('gives no reason', () => {});

describe('needs a program as a whole', skipFor(notInstalled(['first-tool'])), () => {
  test('here', () => {});
  describe('and', () => {
    test('further down', () => {});
  });
});
