// Builds a Job's pod from its template, with the completion index for an Indexed Job.
import type { Container, Job, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { podFromTemplate } from '../../../../core/workload/plan/pod-template.ts';
import {
  earlierFailures,
  FAILURE_COUNT_ANNOTATION,
  IGNORED_FAILURE_COUNT_ANNOTATION,
  COMPLETION_INDEX_KEY,
  TRACKING_FINALIZER,
} from './job-pod.ts';
import { judgeFailure } from './policies.ts';

const INDEX_VARIABLE = 'JOB_COMPLETION_INDEX';
/** The maximum length of a generateName prefix. */
const PREFIX_LENGTH_MAX = 58;

export interface JobPodIndex {
  readonly index: number;
  /** The failed pod that the new pod replaces. */
  readonly previous: Pod | undefined;
}

export function newPod(job: Job, indexed?: JobPodIndex): Pod {
  const pod = podFromTemplate(job.spec?.template, job);
  const others = (pod.metadata.finalizers ?? []).filter(
    (finalizer) => finalizer !== TRACKING_FINALIZER,
  );
  const metadata = { ...pod.metadata, finalizers: [...others, TRACKING_FINALIZER] };
  if (!indexed) return { ...pod, metadata };
  const { index } = indexed;
  const end = `-${index}-`;
  const number = { [COMPLETION_INDEX_KEY]: String(index) };
  return {
    ...pod,
    metadata: {
      ...metadata,
      generateName: `${nameOf(job).slice(0, PREFIX_LENGTH_MAX - end.length)}${end}`,
      labels: { ...metadata.labels, ...number },
      annotations: { ...metadata.annotations, ...number, ...failuresOf(job, indexed) },
    },
    spec: {
      ...pod.spec,
      hostname: `${nameOf(job)}-${index}`,
      containers: (pod.spec?.containers ?? []).map(withIndex),
      ...(pod.spec?.initContainers
        ? { initContainers: pod.spec.initContainers.map(withIndex) }
        : {}),
    },
  };
}

function withIndex<C extends Container>(container: C): C {
  const { env = [] } = container;
  if (env.some(({ name }) => name === INDEX_VARIABLE)) return container;
  const fieldRef = { fieldPath: `metadata.labels['${COMPLETION_INDEX_KEY}']` };
  return { ...container, env: [...env, { name: INDEX_VARIABLE, valueFrom: { fieldRef } }] };
}

/** The failure count annotations, for a Job with `backoffLimitPerIndex`. */
function failuresOf({ spec }: Job, { previous }: JobPodIndex): Record<string, string> {
  if (spec?.backoffLimitPerIndex === undefined) return {};
  if (!previous) return { [FAILURE_COUNT_ANNOTATION]: '0' };
  const { counted, ignored } = earlierFailures(previous);
  const { counts } = judgeFailure(spec, previous);
  const ignoredNow = ignored + (counts ? 0 : 1);
  return {
    [FAILURE_COUNT_ANNOTATION]: String(counted + (counts ? 1 : 0)),
    ...(ignoredNow > 0 ? { [IGNORED_FAILURE_COUNT_ANNOTATION]: String(ignoredNow) } : {}),
  };
}
