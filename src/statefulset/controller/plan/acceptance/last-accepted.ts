// Finds the spec that an OrdinalSet ran before its latest edit (OS-109).
import { isSmallerSize, requestedSizeOf } from '../../../../core/api/core/volume/claim-size.ts';
import type {
  ControllerRevision,
  PersistentVolumeClaim,
  Pod,
} from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import {
  recordedSpec,
  podTemplateOfRevision,
  withoutTemplate,
  type AcceptedSpecRecord,
} from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { claimName, ordinalStart } from '../../../../core/api/ordinal/members.ts';
import { MEMBERS_MAX, parseRange } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { undeclaredVolumes } from '../claims.ts';
import { guardContainerOf } from '../fencing/guard-container.ts';

/** What a set has in its cluster, and how its specs are read and checked. */
export interface SpecAcceptanceContext {
  /** In the order of `sortRevisions`. */
  readonly revisions: readonly ControllerRevision[];
  readonly pods: readonly Pod[];
  readonly claim: (name: string) => PersistentVolumeClaim | undefined;
  /** Applies the defaults. */
  readonly read: (set: AnySet) => AnySet;
  readonly faultsOf: (set: AnySet) => readonly string[];
}

export interface AcceptedSpec {
  /** The set with that spec, and with defaults. */
  readonly set: AnySet;
  readonly record: AcceptedSpecRecord;
}

/** Undefined if the set has never had a valid spec. */
export function lastAcceptedSpec(
  set: AnySet,
  facts: SpecAcceptanceContext,
): AcceptedSpec | undefined {
  const { revisions, read } = facts;
  const record = set.status?.accepted;
  const recorded = revisions.find((candidate) => nameOf(candidate) === record?.revision);
  if (record && recorded)
    return { record, set: read({ ...set, spec: recordedSpec(record, recorded) }) };
  // Only accepted templates become revisions, and the last one has the highest number.
  const revision = revisions.at(-1);
  const spec =
    revision && (record ? recordedSpec(record, revision) : recoveredSpec(set, revision, facts));
  if (!revision || !spec) return undefined;
  const before = read({ ...set, spec });
  return {
    set: before,
    record: { generation: 0, revision: nameOf(revision), spec: withoutTemplate(before.spec) },
  };
}

/**
 * Rebuilds the spec of a set that has no record, because it was restored or has been invalid since
 * version 0.1.0. The revision and the PVCs show what the members had. The other fields come from
 * the present spec, as far as they are valid.
 */
function recoveredSpec(
  set: AnySet,
  revision: ControllerRevision,
  facts: SpecAcceptanceContext,
): AnySetSpec | undefined {
  const { spec: present, status } = set;
  if (!present) return undefined;
  const template = podTemplateOfRevision(revision);
  const { replicas = 1 } = present;
  let spec: AnySetSpec = {
    ...present,
    template,
    volumeClaimTemplates: recoveredClaims(set, template, facts),
    replicas: Math.max(replicas > MEMBERS_MAX ? 0 : replicas, status?.replicas ?? 0),
    ...(!status?.division && { clusters: undefined }),
  };
  // Each round replaces the fields that are reported. Some faults hide others until then.
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const faults = facts.faultsOf(facts.read({ ...set, spec }));
    if (faults.length === 0) return spec;
    spec = faults.reduce(
      (mended, fault) => ({ ...mended, ...fallback(fault, mended, facts) }),
      spec,
    );
  }
  return undefined;
}

const ROUNDS_MAX = 5;

/** The fields that replace the one that `fault` names. */
function fallback(
  fault: string,
  spec: AnySetSpec,
  { pods }: SpecAcceptanceContext,
): Partial<AnySetSpec> {
  const [, field = '', index] = /^spec\.(\w+)(?:\[(\d+)\])?/.exec(fault) ?? [];
  const { ordinals, overrides = [], template } = spec;
  switch (field) {
    case 'overrides':
      if (index === undefined) return { overrides: [] };
      return {
        overrides: overrides.map((override, at) =>
          at === Number(index) ? { ordinals: [] } : override,
        ),
      };
    case 'ordinals': {
      const valid = (list: readonly (string | number)[] = []) =>
        list.filter((range) => parseRange(range));
      return {
        ordinals: {
          ...ordinals,
          removed: valid(ordinals?.removed),
          offline: valid(ordinals?.offline),
        },
      };
    }
    case 'template':
    case 'selector':
      return { selector: { matchLabels: template.metadata?.labels ?? {} } };
    case 'serviceName':
      return { serviceName: pods[0]?.spec?.subdomain };
    case 'minAvailable':
      return { minAvailable: 'Majority', updateStrategy: undefined };
    case 'fencing':
      return pods.some(guardContainerOf) ? {} : { fencing: undefined };
    case 'updateStrategy':
    case 'volumeMigration':
      return { [field]: undefined };
    default:
      return {};
  }
}

/** A claim template for each PVC that the members have, also if the spec has renamed it. */
function recoveredClaims(
  set: AnySet,
  { spec: podSpec }: AnySetSpec['template'],
  { pods, claim }: SpecAcceptanceContext,
): AnySetSpec['volumeClaimTemplates'] {
  const present = set.spec?.volumeClaimTemplates ?? [];
  const mounted = undeclaredVolumes(podSpec);
  const ordinals = [...pods.map(ordinalOf), ordinalStart(set)];
  return [...new Set([...present.map(nameOf), ...mounted])].flatMap((name) => {
    const found = ordinals.map((ordinal) => claim(claimName(name, set, ordinal)));
    const specs = found.flatMap((pvc) => pvc?.spec ?? []);
    const [first] = specs;
    if (!first) return mounted.includes(name) ? present.filter((one) => nameOf(one) === name) : [];
    const { accessModes, storageClassName, volumeMode } = first;
    // The smallest size expands no PVC.
    const { resources } = specs.reduce((a, b) =>
      isSmallerSize(requestedSizeOf({ spec: b }), requestedSizeOf({ spec: a })) ? b : a,
    );
    return { metadata: { name }, spec: { accessModes, storageClassName, volumeMode, resources } };
  });
}
