// Finds sets whose rolling update does not wait until a member serves again.
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';

export const noReadinessProbe: Rule = ({ after }) =>
  [...after.workloads.values()].flatMap(({ object, members, disks, pod }): Problem[] => {
    const { spec } = object as AnySet;
    const waits =
      pod.containers?.some(({ readinessProbe, startupProbe }) => readinessProbe ?? startupProbe) ||
      pod.readinessGates?.length ||
      spec?.minReadySeconds ||
      spec?.updateStrategy?.type === 'OnDelete';
    if (members.length < 2 || disks.length === 0 || waits) return [];
    const message =
      'No container has a readiness probe, so an update stops the next member before the previous one serves again.';
    const how = 'Add a readiness probe that succeeds when the member has caught up.';
    return [{ severity: 'warning', object, message, steps: [{ how }], scenarios: ['restart'] }];
  });
