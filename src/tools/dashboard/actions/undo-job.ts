// Builds the rollback of a workload, with the template that it returns to.
import type { PodTemplateSpec } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { withTemplateDefaults } from '../../../core/api/ordinal/effective-changes.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { statefulSets } from '../../../core/api/resources.ts';
import { commandOf } from '../../../core/base/pure/command.ts';
import { templateAtRevision } from '../../../core/workload/plan/revision-data.ts';
import { decideUndo } from '../../../statefulset/rollout/rollout.ts';
import { objectArguments, plainKubectl } from '../../explain/plan/command.ts';
import type { Workload } from '../cluster/workloads.ts';
import { comparableYamlOf, revisionsOf } from '../views/revision-views.ts';
import { demand, type ActionJob } from './job.ts';

export interface UndoContext {
  readonly object: KubernetesObject;
  /** The workload that is the object or owns it. */
  readonly workload: Workload | undefined;
  /** The numbered templates of a Deployment or a DaemonSet, oldest first. */
  readonly templates: () => readonly { number: number; template: PodTemplateSpec | undefined }[];
  /** Whether pods of this revision of a set were seen, and none of them became ready. */
  readonly wasNeverReady: (revision: string) => boolean;
}

/** The decision of `ordinal rollout undo`, which throws if that command would refuse. */
export function undoOfSet({ object, facts }: Workload, number: number | undefined) {
  const set = object as AnySet;
  const resource = (
    set.kind === 'OrdinalSet' ? ordinalSets : statefulSets
  ) as ResourceDefinition<AnySet>;
  const target = { resource, namespace: namespaceOf(set), name: nameOf(set) };
  return decideUndo(target, set, { history: revisionsOf(set, facts), number });
}

/** `value` is the number of the revision, or empty for the previous one. */
export function undoJob(context: UndoContext, value: string): ActionJob {
  const { object, workload } = context;
  const words = (number: unknown) => [
    'rollout',
    'undo',
    ...objectArguments(object),
    `--to-revision=${Number(number)}`,
  ];
  const about = (number: unknown, template: PodTemplateSpec | undefined) => ({
    note: `The pods get the template of revision ${Number(number)}, as in an update. The data is not rolled back.`,
    diff: { from: templateText((object as AnySet).spec?.template), to: templateText(template) },
  });
  if (!workload?.set) {
    const earlier = context.templates().at(-2);
    demand(earlier, 'It has no earlier revision.');
    return {
      commands: [plainKubectl(...words(earlier.number))],
      ...about(earlier.number, earlier.template),
    };
  }
  const {
    wanted,
    patch,
    warnings = [],
  } = undoOfSet(workload, value === '' ? undefined : Number(value));
  const doubt = context.wasNeverReady(nameOf(wanted))
    ? `no pod of revision ${wanted.revision} was seen to become ready, so this may break the set again`
    : undefined;
  return {
    commands: [
      { ...commandOf('ordinal', ...words(wanted.revision)), ...(patch && { effect: patch }) },
    ],
    warnings: [...warnings, doubt].filter((warning) => warning !== undefined),
    ...about(wanted.revision, templateAtRevision(workload.set, wanted)),
  };
}

function templateText(template: PodTemplateSpec | undefined): string {
  const { metadata, spec } = withTemplateDefaults(
    // The data of a revision also has the directive `$patch`.
    { metadata: template?.metadata ?? {}, ...(template?.spec && { spec: template.spec }) },
  );
  const { 'pod-template-hash': _, ...labels } = metadata?.labels ?? {};
  return comparableYamlOf({ metadata: { labels, annotations: metadata?.annotations }, spec });
}
