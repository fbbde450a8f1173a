// Where a helper pod runs. With `WaitForFirstConsumer` the first pod of a volume decides its node
// or zone, so a helper that fills new volumes must be scheduled exactly as the member will be.
import type { LabelSelector, PodAffinityTerm, PodSpec } from '../../api/generated/types.ts';
import type { MemberBlueprint } from './member.ts';

/**
 * - `as-member`: the member does not run, and the helper takes its place.
 * - `beside-member`: on the member's node, to which its volumes are attached.
 * - `near-member`: on any node that the member may use, preferably its own.
 */
export type Placement = 'as-member' | 'beside-member' | 'near-member';

type Labels = Readonly<Record<string, string>>;

/** On helpers that take a member's place. */
export const PLACED_AS_MEMBER_LABEL = 'ordinal.dev/placed-as-member';
/**
 * The label on a member's pod that is about to be stopped. The pod that replaces it does not have
 * the label.
 */
export const OUTGOING_LABEL = 'ordinal.dev/outgoing';

const SPREAD_KEYS = ['topology.kubernetes.io/zone', 'kubernetes.io/hostname'];

export function placementOf(member: MemberBlueprint, placement: Placement): Partial<PodSpec> {
  const spec: Partial<PodSpec> = member.template.spec ?? {};
  const { tolerations = [], priorityClassName, schedulerName, runtimeClassName } = spec;
  const node = member.pod?.spec?.nodeName;
  // Tolerate a cordoned node, because a member and its volumes stay on such a node.
  const cordoned = { key: 'node.kubernetes.io/unschedulable', operator: 'Exists' };
  const common = {
    priorityClassName,
    schedulerName,
    runtimeClassName,
    tolerations: node && placement !== 'as-member' ? [...tolerations, cordoned] : tolerations,
  };
  const pinned = spec.nodeName || (placement === 'beside-member' ? node : undefined);
  if (pinned) {
    const required = { nodeSelectorTerms: [onNode(pinned)] };
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: required };
    return { ...common, affinity: { nodeAffinity } };
  }
  const { nodeSelector, affinity, topologySpreadConstraints } = spec;
  if (placement === 'as-member') {
    return { ...common, nodeSelector, topologySpreadConstraints, affinity: spreadOut(affinity) };
  }
  const preferred = node ? [{ weight: 100, preference: onNode(node) }] : [];
  const nodeAffinity = {
    ...affinity?.nodeAffinity,
    preferredDuringSchedulingIgnoredDuringExecution: preferred,
  };
  return { ...common, nodeSelector, affinity: { nodeAffinity } };
}

const onNode = (name: string) => ({
  matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }],
});

/**
 * Adds a preferred anti-affinity that spreads helper pods like the members that they stand in for.
 * The scheduler spreads a set's pods by default, but not the pods of separate Jobs.
 */
function spreadOut(affinity: PodSpec['affinity']): PodSpec['affinity'] {
  const labelSelector = { matchLabels: { [PLACED_AS_MEMBER_LABEL]: 'true' } };
  const preferred = [
    ...(affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []),
    ...SPREAD_KEYS.map((topologyKey) => ({
      weight: 1,
      podAffinityTerm: { labelSelector, topologyKey },
    })),
  ];
  const podAntiAffinity = {
    ...affinity?.podAntiAffinity,
    preferredDuringSchedulingIgnoredDuringExecution: preferred,
  };
  return { ...affinity, podAntiAffinity };
}

interface Constraint {
  readonly labelSelector?: LabelSelector | undefined;
  readonly matchLabelKeys?: readonly string[] | undefined;
  readonly mismatchLabelKeys?: readonly string[] | undefined;
}

/**
 * Returns the member's labels that its own affinity and spread constraints select. Helper pods need
 * these labels to be spread like the members. Services may select the same labels, so the labels
 * are removed once all helpers have a node.
 */
export function schedulingLabelsOf({ template }: MemberBlueprint): Labels {
  const { affinity, topologySpreadConstraints = [] } = template.spec ?? {};
  const terms = [affinity?.podAffinity, affinity?.podAntiAffinity].flatMap((rules) => [
    ...(rules?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(rules?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(
      ({ podAffinityTerm }) => podAffinityTerm,
    ),
  ]);
  const keys = new Set([...terms, ...topologySpreadConstraints].flatMap(keysOf));
  const labels = Object.entries(template.metadata?.labels ?? {});
  return Object.fromEntries(labels.filter(([key]) => keys.has(key)));
}

function keysOf({ labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] }: Constraint) {
  return [
    ...Object.keys(labelSelector?.matchLabels ?? {}),
    ...(labelSelector?.matchExpressions ?? []).map(({ key }) => key),
    ...matchLabelKeys,
    ...mismatchLabelKeys,
  ];
}

/**
 * An anti-affinity term that keeps the member's next pod off every node while the helper runs.
 * Unlike a finalizer, it stops blocking as soon as the helper is removed.
 */
export function termAgainstReplacementPod(selector: LabelSelector): PodAffinityTerm {
  const isNew = { key: OUTGOING_LABEL, operator: 'DoesNotExist' };
  const labelSelector = {
    ...selector,
    matchExpressions: [...(selector.matchExpressions ?? []), isNew],
  };
  return { labelSelector, topologyKey: 'kubernetes.io/os' };
}

/**
 * Returns the member without its scheduling constraints and resource requests, for a cluster that
 * cannot meet them.
 */
export function withoutPlacement(member: MemberBlueprint): MemberBlueprint {
  const { containers = [], tolerations, securityContext, volumes } = member.template.spec ?? {};
  const { imagePullSecrets, serviceAccountName, hostUsers } = member.template.spec ?? {};
  const spec = {
    containers: containers.map(({ resources: _resources, ...container }) => container),
    tolerations,
    securityContext,
    volumes,
    imagePullSecrets,
    serviceAccountName,
    hostUsers,
  };
  return { ...member, template: { spec } };
}
