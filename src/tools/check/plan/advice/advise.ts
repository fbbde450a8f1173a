// The advice for a failure. Without evidence of a cause, there is none.
import { CATALOG } from '../../../catalog/plan/catalog.ts';
import { stopRefusalIn } from '../../../catalog/plan/log-signs.ts';
import { eventsOf, filesAt, type History } from '../history.ts';
import type { Failure, FailureReason, Finding } from '../report.ts';
import { outsideFiles } from '../rules/data-outside-pvc.ts';
import { hasEmptyMember } from '../rules/members-disagree.ts';
import { buildAdvice, databaseIn, groupOfFinding, type Advice, type Adviser } from './advice.ts';
import { lossAdvice } from './loss-advice.ts';
import { startAdvice } from './start-advice.ts';

/**
 * The advisers by failure reason. Most reasons need none, because the finding itself states the
 * cause.
 */
const ADVICE: Partial<Record<FailureReason, Adviser>> = {
  'not-ready': startAdvice,
  'writes-fail': startAdvice,
  'read-fails': startAdvice,
  'lost-writes': lossAdvice,
  'sigterm-ignored': shutdownAdvice,
  'unclean-shutdown': () =>
    'The container ends before the server has shut down. Start the server with `exec` in the entry point script, or forward SIGTERM to it and wait until it has ended.',
  'separate-servers': (finding, history) =>
    buildAdvice(
      'More replicas do not make a cluster. Switch the replication or clustering of the application on, or else run a single replica.',
      { change: 'replicas', value: 1 },
      groupOfFinding(finding, history),
    ),
  'data-outside-pvc': placementAdvice,
  'data-left-behind': () =>
    'The old data is intact. Keep the old names of the set and its claims, the subPath and the data directory, or move the data before the upgrade.',
  'upgrade-rejected': ({ evidence }) =>
    evidence.some((line) => /immutable|updates to statefulset spec/.test(line))
      ? 'The upgrade changes an immutable field. Keep it as it was, and keep labels that contain a version out of it.'
      : undefined,
  'password-regenerated': () =>
    'Running clients keep the old password, and so does a database that stores it. Take the password from a Secret that the chart does not generate, or set it in the values.',
  'eviction-blocked': evictionAdvice,
  'cannot-expand': () => 'Use a StorageClass with allowVolumeExpansion: true.',
  'members-disagree': ({ database }, history) =>
    hasEmptyMember(history, database)
      ? 'A member has never received a write, yet it is ready. Check the address and the password with which it replicates, and let its readiness probe test the replication.'
      : undefined,
  downtime: ({ database }, { layout }) => {
    const { groups = [] } = layout.databases.find(({ name }) => name === database) ?? {};
    const members = layout.groups.flatMap((group) =>
      groups.includes(group.object) ? group.members : [],
    );
    return members.length === 1 ? 'A single replica is down whenever it restarts.' : undefined;
  },
};

function placementAdvice(finding: Finding, history: History): Advice {
  const members = filesAt(history, 'before')?.members ?? [];
  const [file] = members
    .filter(({ group }) => group === finding.object)
    .flatMap((files) => outsideFiles(history, files));
  return buildAdvice(
    'Mount a PVC at the directory in which the application keeps its data. If the image declares a VOLUME there, mount the PVC at exactly that path. If these files are not data, pass them to --not-data.',
    { change: 'persistence', path: file?.path },
    groupOfFinding(finding, history),
  );
}

function evictionAdvice({ evidence }: Finding): Advice | undefined {
  const [name] = evidence.flatMap((line) => /^PodDisruptionBudget (\S+)/.exec(line)?.[1] ?? []);
  if (name === undefined) return undefined;
  return {
    fix: 'Let the PodDisruptionBudget allow one disruption, for example with maxUnavailable: 1. A single replica should have no PodDisruptionBudget.',
    wanted: { change: 'one-eviction', object: `poddisruptionbudget/${name}` },
  };
}

const DRAINING = /(waiting for|draining) .*(connections|clients)/i;

function shutdownAdvice(finding: Finding, history: History): Advice {
  const group = groupOfFinding(finding, history);
  const { lines = [] } =
    eventsOf(history, 'stopped').find(
      (event) => event.group === finding.object && event.killed.length > 0,
    ) ?? {};
  const refusal = stopRefusalIn(lines);
  if (refusal) return `The server has received SIGTERM, and has refused to stop. ${refusal.advice}`;
  const log = lines.join('\n');
  const arrived =
    'The log shows that SIGTERM has reached the server, so a longer grace period does not help while a client stays connected.';
  const waiting = CATALOG.find(({ awaitsClients }) => awaitsClients?.test(log));
  if (waiting)
    return buildAdvice(`${arrived} ${waiting.shutdown}`, { change: 'interrupt-hook' }, group);
  if (DRAINING.test(log))
    return `${arrived} Give its shutdown a time limit below the grace period, or close the connections in a preStop hook.`;
  return [
    ...[databaseIn(group, history)?.shutdown ?? []].flat(),
    'Process 1 of a container ignores signals that it does not handle. Start the server with `exec` in the entry point script, or forward SIGTERM to it. If it is only slow, raise terminationGracePeriodSeconds.',
  ].join(' ');
}

export function advise(finding: Finding, history: History): Pick<Failure, 'fix' | 'wanted'> {
  const advice = ADVICE[finding.reason]?.(finding, history) ?? '';
  return typeof advice === 'string' ? { fix: advice } : advice;
}
