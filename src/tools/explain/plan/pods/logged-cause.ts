// Finds the cause of a crash in a container's log. The latest line that shows a cause decides.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { causeInLine, type LoggedCause } from '../../../catalog/plan/log-signs.ts';
import { NO_SPACE } from '../volumes/explain-full-volume.ts';
import { containerOf } from './failed-probe.ts';
import { refusalInLine } from './refusal-in-log.ts';
import { remedyForRefusal, type PathRemedy } from './refused-path.ts';

/** The remedy for a lack of space depends on the volumes, and not on the log. */
export type CrashCause =
  | Pick<LoggedCause, 'cause' | 'advice'>
  | PathRemedy
  | typeof WATCHES
  | { readonly cause: 'space' };

/**
 * These errors rarely name the exhausted limit. It is most likely inotify's, because a pod may open
 * a million files but only a few inotify instances.
 */
const NO_WATCHES = /inotify|too many open files|EMFILE|file watchers reached/i;
const WATCHES = {
  cause: 'limit',
  advice:
    'the inotify limits of its node are too low: run `sudo sysctl fs.inotify.max_user_instances=8192 fs.inotify.max_user_watches=524288` on the node.',
} as const;

export function loggedCause(
  pod: Pod,
  name: string,
  log: string,
): (CrashCause & { readonly line: string }) | undefined {
  const lines = log.split('\n');
  const container = containerOf(pod, name);
  for (let index = lines.length - 1; index >= 0; index--) {
    const line = lines[index] ?? '';
    if (NO_WATCHES.test(line)) return { ...WATCHES, line };
    if (NO_SPACE.test(line)) return { cause: 'space', line };
    const refusal = refusalInLine(lines, index);
    const ofPath = refusal && container && remedyForRefusal(refusal, pod, container);
    const found = ofPath && !ofPath.isGeneral ? ofPath : (causeInLine(lines, index) ?? ofPath);
    if (found) return { ...found, line };
  }
  return undefined;
}
