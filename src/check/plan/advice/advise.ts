// The advice for a failure. Without evidence of a cause, there is none.
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import { eventsOf, type History } from '../history.ts';
import type { FailureReason, Finding } from '../report.ts';
import { lossAdvice } from './loss-advice.ts';
import { startAdvice } from './start-advice.ts';

type Advice = (finding: Finding, history: History) => string | undefined;

/** For most reasons, the finding itself is the cause. */
const ADVICE: Partial<Record<FailureReason, Advice>> = {
  'not-ready': startAdvice,
  'writes-fail': startAdvice,
  'read-fails': startAdvice,
  'lost-writes': lossAdvice,
  'sigterm-ignored': shutdownAdvice,
  'unclean-shutdown': () =>
    'The container ends before the server has shut down. Start the server with `exec` in the entry point script, or forward SIGTERM to it and wait until it has ended.',
  'separate-servers': () =>
    'More replicas do not make a cluster. Switch the replication or clustering of the application on, or run a single replica.',
  'data-outside-pvc': () =>
    'Mount a PVC at the directory in which the application keeps its data. If the image declares a VOLUME there, mount the PVC at exactly that path. If these files are not data, pass them to --not-data.',
  'data-left-behind': () =>
    'The old data is intact. Keep the old names of the set and its claims, the subPath and the data directory, or move the data before the upgrade.',
  'upgrade-rejected': ({ evidence }) =>
    evidence.some((line) => /immutable|updates to statefulset spec/.test(line))
      ? 'The upgrade changes an immutable field. Keep it as it was, and keep labels that contain a version out of it.'
      : undefined,
  'password-regenerated': () =>
    'Running clients keep the old password, and so does a database that stores it. Take the password from a Secret that the chart does not generate, or set it in the values.',
  'eviction-blocked': ({ evidence }) =>
    evidence.some((line) => line.startsWith('PodDisruptionBudget'))
      ? 'Let the PodDisruptionBudget allow one disruption, for example with maxUnavailable: 1. A single replica should have no PodDisruptionBudget.'
      : undefined,
  'cannot-expand': () => 'Use a StorageClass with allowVolumeExpansion: true.',
  'members-disagree': ({ evidence }) =>
    evidence.some((line) => line.includes(' lacks all '))
      ? 'A member has never received a write, yet it is ready. Check the address and the password with which it replicates, and let its readiness probe test the replication.'
      : undefined,
  downtime: ({ database }, { layout }) => {
    const { groups = [] } = layout.databases.find(({ name }) => name === database) ?? {};
    const members = layout.groups.flatMap((one) =>
      groups.includes(one.object) ? one.members : [],
    );
    return members.length === 1 ? 'A single replica is down whenever it restarts.' : undefined;
  },
};

function shutdownAdvice({ message }: Finding, history: History): string {
  const { group } =
    eventsOf(history, 'stopped').find(({ pod }) => message.includes(` ${pod} `)) ?? {};
  const { images = [] } = history.layout.groups.find(({ object }) => object === group) ?? {};
  return [
    ...images.flatMap((image) => databaseOf({ image })?.shutdown ?? []).slice(0, 1),
    'Process 1 of a container ignores signals that it does not handle. Start the server with `exec` in the entry point script, or forward SIGTERM to it. If it is only slow, raise terminationGracePeriodSeconds.',
  ].join(' ');
}

export const advise = (finding: Finding, history: History): string =>
  ADVICE[finding.reason]?.(finding, history) ?? '';
