// Writes the error with which a command ends, and tells a fault in our own code from the others.
import { errorMessage, OrdinalError } from '../core/base/errors.ts';
import { terminalLine } from '../core/base/terminal-text.ts';
import { VERSION } from '../core/base/version.ts';
import { tellDashboard } from '../core/shell/dashboard-channel.ts';
import { messageText } from '../core/shell/terminal-message.ts';
import { chosenWriter } from './chosen-cluster.ts';
import { policyNote } from './policy-note.ts';

/** The language and `assert` throw these. What we expect to fail has another class. */
const BUGS = ['TypeError', 'ReferenceError', 'AssertionError'];
const FRAMES_MAX = 5;

const isBug = (error: unknown): error is Error =>
  error instanceof Error && BUGS.includes(error.name);

const asBug = ({ message }: Error) =>
  new OrdinalError('ORD_BUG', `this is a bug in Ordinal ${VERSION}: ${message}`, {
    action:
      "report it in the issue tracker of Ordinal's repository, with your command and this output",
  });

/** The innermost calls, each on a line. */
const traceOf = ({ stack = '' }: Error) =>
  (stack.match(/^ +at .*$/gm) ?? [])
    .slice(0, FRAMES_MAX)
    .map((frame) => `${frame}\n`)
    .join('');

/** A message may quote a name from a manifest, which must not control the terminal. */
const safe = (text: string) => text.split(/\r?\n/).map(terminalLine).join('\n');

/** The message with its next step and its code, and a line break, for standard error. */
export function errorText(error: unknown, prefix = 'ordinal: '): string {
  if (isBug(error)) return errorText(asBug(error), prefix) + safe(traceOf(error));
  const { action, code } = error instanceof OrdinalError ? error : ({} as Partial<OrdinalError>);
  const cause = safe(prefix + chosenWriter().message(errorMessage(error)));
  const remedy = action && safe(chosenWriter().remedy(action).replace(/\.$/, ''));
  return messageText({ cause, remedy, code }) + policyNote(errorMessage(error));
}

export function reportFailure(error: unknown): void {
  process.stderr.write(errorText(error));
  tellDashboard({ failure: errorText(error, '').trim() });
}
