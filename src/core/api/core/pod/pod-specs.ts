// The pod templates of workloads, including those of the overrides of an OrdinalSet.
import type { Pod, PodTemplateSpec, Container, PodSpec } from '../../generated/types.ts';
import { groupKindOf } from '../../meta/group-kind.ts';
import { nameOf, type KubernetesObject } from '../../meta/object.ts';
import { type AnySet, isSet } from '../../ordinal/any-set.ts';
import { mergeTemplate } from '../../ordinal/overrides.ts';

/** The set, and its variant for each override, whose members may use other objects. */
export function overrideVariantsOf(set: AnySet): AnySet[] {
  const { spec } = set;
  const variants = (spec?.overrides ?? []).flatMap(({ template }) => {
    try {
      return spec && template
        ? [{ ...set, spec: { ...spec, template: mergeTemplate(spec.template, template) } }]
        : [];
    } catch {
      return []; // no member runs with it
    }
  });
  return [set, ...variants];
}

interface Workload {
  readonly spec?: {
    readonly template?: PodTemplateSpec;
    readonly jobTemplate?: Workload;
  };
}

export function namedPodTemplatesOf(
  object: KubernetesObject,
): [name: string, template: PodTemplateSpec][] {
  const kind = groupKindOf(object);
  if (kind === '/Pod') return [[nameOf(object), object as Pod]];
  if (!/^(apps|batch)\//.test(kind)) return [];
  const { spec } = object as Workload;
  const template = spec?.template ?? spec?.jobTemplate?.spec?.template;
  return template ? [[`${object.kind} ${nameOf(object)}`, template]] : [];
}

/** Like `namedPodTemplatesOf`, but also for an OrdinalSet. */
export const podTemplateOf = (object: KubernetesObject): PodTemplateSpec | undefined =>
  isSet(object) ? object.spec?.template : namedPodTemplatesOf(object)[0]?.[1];

/** The specs of a workload's pods, with one for each override of a set. */
export const podSpecsOf = (object: KubernetesObject): PodSpec[] =>
  (isSet(object) ? overrideVariantsOf(object) : [object]).flatMap(
    (one) => podTemplateOf(one)?.spec ?? [],
  );

export const containersOf = (spec: PodSpec): Container[] => [
  ...(spec.initContainers ?? []),
  ...spec.containers,
];
