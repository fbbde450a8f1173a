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

/** The template of any kind of workload. A pod is its own template. */
export function podTemplateOf(object: KubernetesObject): PodTemplateSpec | undefined {
  const kind = groupKindOf(object);
  if (kind === '/Pod') return object as Pod;
  if (!isSet(object) && !/^(apps|batch)\/|^\/ReplicationController$/.test(kind)) return undefined;
  const { spec } = object as Workload;
  return spec?.template ?? spec?.jobTemplate?.spec?.template;
}

/** The template with a name for messages. An OrdinalSet has none, because its members differ. */
export function namedPodTemplatesOf(
  object: KubernetesObject,
): [name: string, template: PodTemplateSpec][] {
  const template = object.kind === 'OrdinalSet' ? undefined : podTemplateOf(object);
  const name = object.kind === 'Pod' ? nameOf(object) : `${object.kind} ${nameOf(object)}`;
  return template ? [[name, template]] : [];
}

/** The templates of a workload's pods, with one for each override of a set. */
export const podTemplatesOf = (object: KubernetesObject): PodTemplateSpec[] =>
  (isSet(object) ? overrideVariantsOf(object) : [object]).flatMap(
    (one) => podTemplateOf(one) ?? [],
  );

export const podSpecsOf = (object: KubernetesObject): PodSpec[] =>
  podTemplatesOf(object).flatMap(({ spec }) => spec ?? []);

export const containersOf = (spec: PodSpec): Container[] => [
  ...(spec.initContainers ?? []),
  ...spec.containers,
];
