// Tells a fault in our own code from a failure that the user can remedy.
import { OrdinalError } from '../core/base/errors.ts';
import { VERSION } from '../core/base/version.ts';

/** The language and `assert` throw these. What we expect to fail has another class. */
const BUGS = ['TypeError', 'ReferenceError', 'AssertionError'];
const FRAMES_MAX = 5;

export const isBug = (error: unknown): error is Error =>
  error instanceof Error && BUGS.includes(error.name);

export const asBug = ({ message }: Error) =>
  new OrdinalError('ORD_BUG', `this is a bug in Ordinal ${VERSION}: ${message}`, {
    action:
      "report it in the issue tracker of Ordinal's repository, with your command and this output",
  });

/** The innermost calls, each on a line. */
export const traceOf = ({ stack = '' }: Error) =>
  (stack.match(/^ +at .*$/gm) ?? [])
    .slice(0, FRAMES_MAX)
    .map((frame) => `${frame}\n`)
    .join('');
