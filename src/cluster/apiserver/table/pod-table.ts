// `kubectl get pods`.
import { podStatusColumns, type PodStatusColumns } from '../../../core/api/core/pod/pod-reason.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import { humanDuration } from '../../../core/api/meta/duration.ts';
import {
  ageColumn,
  ageOf,
  column,
  fieldDescription,
  nameColumn,
  wide,
  type KindTable,
} from './column.ts';

const RESTARTS_TEXT =
  'The number of times the containers in this pod have been restarted and when the last ' +
  'container in this pod has restarted.';

function restartText({ restarts, lastRestartMs }: PodStatusColumns, nowMs: number): string {
  if (restarts === 0 || lastRestartMs === undefined) return String(restarts);
  return `${restarts} (${humanDuration(nowMs - lastRestartMs)} ago)`;
}

function gateText({ spec, status }: Pod): string {
  const gates = spec?.readinessGates ?? [];
  if (gates.length === 0) return '<none>';
  const conditions = status?.conditions ?? [];
  const open = gates.filter(({ conditionType }) =>
    conditions.some(({ type, status: value }) => type === conditionType && value === 'True'),
  );
  return `${open.length}/${gates.length}`;
}

const finished = {
  Succeeded: 'The pod has completed successfully.',
  Failed: 'The pod failed.',
} as const;

export const podTable: KindTable<Pod> = {
  columns: [
    nameColumn,
    column('Ready', 'The aggregate readiness state of this pod for accepting traffic.'),
    column('Status', 'The aggregate status of the containers in this pod.'),
    column('Restarts', RESTARTS_TEXT),
    ageColumn,
    column('IP', fieldDescription('PodStatus', 'podIP'), wide),
    column('Node', fieldDescription('PodSpec', 'nodeName'), wide),
    column('Nominated Node', fieldDescription('PodStatus', 'nominatedNodeName'), wide),
    column('Readiness Gates', fieldDescription('PodSpec', 'readinessGates'), wide),
  ],
  cells(pod, nowMs) {
    const story = podStatusColumns(pod);
    const { spec, status } = pod;
    return [
      pod.metadata.name ?? '',
      `${story.ready}/${story.total}`,
      story.reason,
      restartText(story, nowMs),
      ageOf(pod, nowMs),
      status?.podIPs?.[0]?.ip || status?.podIP || '<none>',
      spec?.nodeName || '<none>',
      status?.nominatedNodeName || '<none>',
      gateText(pod),
    ];
  },
  conditions({ status }) {
    const reason = status?.phase;
    if (reason !== 'Succeeded' && reason !== 'Failed') return [];
    return [{ type: 'Completed', status: 'True', reason, message: finished[reason] }];
  },
};
