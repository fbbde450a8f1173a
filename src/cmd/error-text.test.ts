import assert from 'node:assert';
import { expect, it } from 'vitest';
import { OrdinalError } from '../core/base/errors.ts';
import { errorText } from './error-text.ts';

function textOf(fail: () => unknown): string {
  try {
    fail();
  } catch (error) {
    return errorText(error);
  }
  throw new Error('it has not failed');
}

it('an unexpected error says that it is a bug, how to report it, and where it happened', () => {
  for (const fail of [() => [...({} as string[])], () => assert.fail('no member')]) {
    const [first, second] = textOf(fail).split('\n');
    expect(first).toMatch(/^ordinal: this is a bug in Ordinal .*issue tracker.*\[ORD_BUG\]$/);
    expect(second).toMatch(/^ +at .*error-text\.test\.ts/);
  }
});

it('a failure that the user can remedy is not called a bug', () => {
  const errors = [new OrdinalError('ORD_TIMEOUT', 'timed out'), new Error('connect ECONNREFUSED')];
  for (const error of errors) expect(errorText(error)).not.toContain('bug');
});
