// Collects the evidence for a failure while its cluster still runs.
import type { Pod } from '../../../core/api/generated/types.ts';
import { uidOf } from '../../../core/api/meta/object.ts';
import { events } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { explanationText } from '../../explain/explanation-text.ts';
import { readLog } from '../../explain/read-logs.ts';
import { why } from '../../explain/why.ts';
import { allMembers, mainContainerOf, whatIsNotReady } from '../plan/application-state.ts';
import { logEvidence } from '../plan/log-evidence.ts';
import type { Application } from './application.ts';

const SEARCHED_LOG_LINES = 200;
const LINE_LENGTH_MAX = 300;
const LOGS_MAX = 2;

/** What `ordinal why` prints, and what keeps the volumes of pods from being mounted. */
async function explain(application: Application): Promise<string> {
  const { client, selection } = application;
  const explanations = await why(client, {
    ...selection,
    clock: systemClock,
    withOthers: true,
    isOverdue: true,
  });
  const state = await application.read();
  // If all members are ready again, their restarts were caused by the scenario and explain nothing.
  const isReady = whatIsNotReady(state).length === 0;
  // The node of the clients is cordoned on purpose.
  const own = explanations.filter(
    ({ object }) => object !== `Node/${application.cluster.clientNode}`,
  );
  const shown = isReady ? own.map((explanation) => ({ ...explanation, members: [] })) : own;
  const text = explanationText(shown, systemClock.now()).trimEnd();
  const pending = new Set(state.pods.filter((pod) => pod.status?.phase === 'Pending').map(uidOf));
  const warnings = (await application.list(events))
    .filter(
      ({ reason, involvedObject }) =>
        reason === 'FailedAttachVolume' && pending.has(involvedObject?.uid ?? ''),
    )
    .map(({ involvedObject, message }) => `pod/${involvedObject?.name}: ${message}`);
  return [text, ...(text.includes('Multi-Attach') ? [] : new Set(warnings))].join('\n');
}

/**
 * Returns the output of `ordinal why`, and the logs of the unready members. If all members are
 * ready, it returns the logs of the `suspects`.
 */
export async function diagnose(application: Application, suspects: readonly string[]) {
  const members = allMembers(await application.read());
  const unready = members.filter(({ pod }) => !isUp(pod));
  const named = [...new Set(suspects)].flatMap((name) =>
    members.filter((member) => member.name === name),
  );
  const logs = (unready.length > 0 ? unready : named)
    .slice(0, LOGS_MAX)
    .map(async ({ name, pod }) => ({ member: name, lines: await logOf(application, pod) }));
  return { why: await explain(application).catch(errorMessage), logs: await Promise.all(logs) };
}

/** Reads the log of the first unready container, or else of the main container. */
export async function logOf({ client }: Application, pod: Pod): Promise<string[]> {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const main = containerStatuses.filter(({ name }) => name === mainContainerOf(pod)?.name);
  const status =
    [...initContainerStatuses, ...main, ...containerStatuses].find(({ ready }) => !ready) ??
    main[0];
  if (!status) return [];
  const read = (previous: boolean) =>
    readLog(client, { pod, container: status.name, previous }, SEARCHED_LOG_LINES);
  // Also read the previous log, because a container in a crash loop may have only just restarted.
  const isRunningAgain = status.state?.running && status.restartCount > 0 && !isUp(pod);
  const logs = [isRunningAgain ? await read(true) : '', await read(false)];
  return logs.flatMap(logEvidence).map((line) => line.slice(0, LINE_LENGTH_MAX));
}
