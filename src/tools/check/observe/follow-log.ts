// Reads the log of a pod while it stops, because the log is deleted with the pod.
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { readLogLines } from '../../../core/client/pod-streams.ts';
import {
  redact,
  redactLabelledSecrets,
  secretsInContainer,
} from '../../catalog/plan/hide-secrets.ts';
import { mainContainerOf } from '../plan/application-state.ts';
import { loggedErrors } from '../plan/log-evidence.ts';
import type { Application } from './application.ts';

const LINES_MAX = 200;
const LINE_LENGTH_MAX = 300;
/** The log only improves advice, so a node that does not answer must not delay a fault. */
const TIMEOUT_MS = 2000;

/** Runs `stop`, and returns the last errors that the main container has logged until its end. */
export async function errorsLoggedDuringStop(
  { cluster }: Application,
  pod: Pod,
  stop: () => Promise<void>,
): Promise<string[]> {
  const lines: string[] = [];
  const done = new AbortController();
  const atMost = (wait: Promise<void>) =>
    Promise.race([wait, sleep(systemClock, TIMEOUT_MS, done.signal)]);
  let onOpen = () => {};
  const opened = new Promise<void>((resolve) => (onOpen = resolve));
  const ended = readLogLines(cluster.connection, {
    namespace: namespaceOf(pod),
    pod: nameOf(pod),
    container: mainContainerOf(pod)?.name ?? '',
    query: { follow: 'true', tailLines: String(LINES_MAX) },
    onOpen,
    onLine: (line) => {
      if (lines.push(line) > LINES_MAX) lines.shift();
    },
    signal: done.signal,
  }).catch(() => {});
  try {
    await atMost(Promise.race([opened, ended]));
    await stop();
    await atMost(ended);
  } finally {
    done.abort();
  }
  const secrets = (pod.spec?.containers ?? []).flatMap(secretsInContainer);
  const log = redactLabelledSecrets(redact(lines.join('\n'), secrets));
  return loggedErrors(log).map((line) => line.slice(0, LINE_LENGTH_MAX));
}
