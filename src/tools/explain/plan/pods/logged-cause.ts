// Finds the cause of a crash in a container's log. The latest line that shows a cause decides.
import type { Container, Pod } from '../../../../core/api/generated/types.ts';
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import { parseImage } from '../../../catalog/plan/image.ts';
import { causeInLine, type LoggedCause } from '../../../catalog/plan/log-signs.ts';
import { floatingTagOf } from '../../../catalog/plan/versions.ts';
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
    const pin = found?.cause === 'version' ? adviceToPin(container, log) : undefined;
    if (found) return { ...found, ...(pin && { advice: pin }), line };
  }
  return undefined;
}

/** The template has not changed, so there is no earlier image to go back to. */
function adviceToPin(container: Container | undefined, log: string): string | undefined {
  const { image = '' } = container ?? {};
  const versions = container && databaseOf(container)?.versions;
  if (!versions || parseImage(image).hasDigest || !floatingTagOf(image, versions)) return undefined;
  const version = versions.ofData?.exec(log)?.[1];
  const variant = /alpine|bookworm|trixie/.exec(parseImage(image).tag)?.[0];
  const tagged = `${image.replace(/:[^:/]*$/, '')}:${version}${variant ? `-${variant}` : ''}`;
  const pinned = version ? tagged : 'the version that has written the data';
  return `The tag of ${image} has moved to a version that cannot open the data. Set the image to ${pinned}.`;
}
