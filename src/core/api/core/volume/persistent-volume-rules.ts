// The API server's rules for persistent volumes.
import { defineKind } from '../../define-kind.ts';
import type {
  PersistentVolume,
  PersistentVolumeSpec,
  VolumeNodeAffinity,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { fieldPath, forbidden, invalidValue } from '../../meta/field-errors.ts';
import { decodedEqual, semanticEqual } from '../../meta/json-equal.ts';
import { immutable, isBlank, requiredText, type Causes } from '../field-rules.ts';
import { asInternalGoTerm } from '../node/node-selector-validation.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../object-meta-validation.ts';
import { nodeTermWarnings } from '../pod/scheduling-warnings.ts';
import { specDiff } from '../spec-diff.ts';
import { validateVolumeSpec, VOLUME_SOURCES } from './persistent-volume-validation.ts';
import { defaultLegacyVolume } from './volume-defaults.ts';
import { deprecatedSourceWarnings } from './volume-warnings.ts';

const SPEC = fieldPath('spec');
const OLD_SOURCES = ['cephfs', 'photonPersistentDisk', 'scaleIO', 'storageos', 'glusterfs', 'rbd'];
const OLD_ANNOTATIONS = [
  [
    'volume.beta.kubernetes.io/storage-class',
    'deprecated since v1.8; use "storageClassName" attribute instead',
  ],
  [
    'volume.beta.kubernetes.io/mount-options',
    'deprecated since v1.31; use "mountOptions" attribute instead',
  ],
] as const;

export const persistentVolumeRules = defineKind<PersistentVolume>({
  namespaced: false,
  nameRule: subdomainName,
  hasStatus: true,
  initialStatus: (_volume, { now }) => ({ phase: 'Pending', lastPhaseTransitionTime: now }),
  applyDefaults: persistentVolumeDefaults,
  /** The server maintains `lastPhaseTransitionTime`, unless the client sets it. */
  prepareForStatusUpdate({ status }, old, { now }) {
    if (status === undefined) return;
    const before = old.status?.lastPhaseTransitionTime;
    const given = status.lastPhaseTransitionTime;
    if (status.phase !== old.status?.phase) {
      if (given === undefined || given === before) status.lastPhaseTransitionTime = now;
    } else if (given === undefined && before !== undefined) {
      status.lastPhaseTransitionTime = before;
    }
  },
  validate: validateVolume,
  validateUpdate(volume, old) {
    return [
      ...validateVolume(volume),
      ...validateVolume(volume),
      ...validateImmutable(volume.spec ?? {}, old.spec ?? {}),
    ];
  },
  validateStatusUpdate(volume, old) {
    return [
      ...validateMetadataUpdate(volume.metadata, old.metadata),
      ...requiredText(volume.metadata.resourceVersion, fieldPath('resourceVersion')),
    ];
  },
  warnings: (volume) => [...volumeWarnings(volume)],
});

function volumeWarnings({ metadata, spec = {} }: PersistentVolume): readonly string[] {
  const warnings: string[] = [];
  for (const [key, message] of OLD_ANNOTATIONS) {
    if (metadata.annotations?.[key] === undefined) continue;
    warnings.push(`${fieldPath('metadata', 'annotations').key(key).toString()}: ${message}`);
  }
  if (spec.persistentVolumeReclaimPolicy === 'Recycle') {
    warnings.push(
      'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. ' +
        'Instead, the recommended approach is to use dynamic provisioning.',
    );
  }
  const termsPath = SPEC.child('nodeAffinity', 'required', 'nodeSelectorTerms');
  for (const [i, term] of (spec.nodeAffinity?.required?.nodeSelectorTerms ?? []).entries()) {
    addAll(warnings, nodeTermWarnings(term, termsPath.index(i)));
  }
  addAll(warnings, deprecatedSourceWarnings(spec, SPEC, OLD_SOURCES));
  return warnings;
}

function persistentVolumeDefaults(volume: PersistentVolume): void {
  volume.spec ??= {};
  volume.status ??= {};
  const { spec, status } = volume;
  if (isBlank(status.phase)) status.phase = 'Pending';
  if (isBlank(spec.persistentVolumeReclaimPolicy)) spec.persistentVolumeReclaimPolicy = 'Retain';
  spec.volumeMode ??= 'Filesystem';
  if (spec.hostPath) spec.hostPath.type ??= '';
  defaultLegacyVolume(spec);
}

function validateVolume({ metadata, spec = {} }: PersistentVolume): Causes {
  return [
    ...validateMetadata(metadata, { namespaced: false, nameRule: subdomainName }),
    ...validateVolumeSpec(spec, SPEC, { name: metadata.name ?? '' }),
  ];
}

/** The source is immutable, except that `controllerExpandSecretRef` may be added. */
function validateImmutable(spec: PersistentVolumeSpec, old: PersistentVolumeSpec): Causes {
  const before = sourcesOf(old);
  const after = sourcesOf(spec);
  if (old.csi && spec.csi && old.csi.controllerExpandSecretRef === undefined) {
    const { controllerExpandSecretRef: _, ...csi } = spec.csi;
    after['csi'] = csi;
  }
  const causes: StatusCause[] = [];
  if (!decodedEqual(after, before)) {
    const message = 'spec.persistentvolumesource is immutable after creation';
    const path = SPEC.child('persistentvolumesource');
    causes.push(forbidden(path, `${message}${specDiff(before, after)}`));
  }
  addAll(causes, immutable(spec.volumeMode, old.volumeMode, fieldPath('volumeMode')));
  addAll(causes, validateAffinityChange(spec, old));
  if (old.volumeAttributesClassName !== undefined && spec.volumeAttributesClassName === undefined) {
    const path = SPEC.child('volumeAttributesClassName');
    causes.push(forbidden(path, 'update from non-nil value to nil is forbidden'));
  }
  return causes;
}

/** Maps beta node labels to their GA names. */
const RENAMED: Readonly<Record<string, string>> = {
  'failure-domain.beta.kubernetes.io/zone': 'topology.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region': 'topology.kubernetes.io/region',
  'beta.kubernetes.io/os': 'kubernetes.io/os',
  'beta.kubernetes.io/arch': 'kubernetes.io/arch',
  'beta.kubernetes.io/instance-type': 'node.kubernetes.io/instance-type',
};

/** Node affinity is immutable, except that beta labels may change to their GA names. */
function validateAffinityChange(spec: PersistentVolumeSpec, old: PersistentVolumeSpec): Causes {
  const before = old.nodeAffinity;
  const now = spec.nodeAffinity;
  if (before === undefined || semanticEqual(now, renamedLike(before, now))) return [];
  const message = 'field is immutable, except for updating from beta label to GA';
  return [invalidValue(fieldPath('nodeAffinity'), internalAffinity(now), message)];
}

/** Renames deprecated label keys in `old` wherever `affinity` uses the new key. */
function renamedLike(old: VolumeNodeAffinity, affinity: VolumeNodeAffinity | undefined) {
  const terms = old.required?.nodeSelectorTerms?.map((term, i) => ({
    ...term,
    matchExpressions: term.matchExpressions?.map((expression, j) => {
      const now = affinity?.required?.nodeSelectorTerms?.[i]?.matchExpressions?.[j]?.key;
      const renamed = now !== undefined && RENAMED[expression.key] === now;
      return renamed ? { ...expression, key: now } : expression;
    }),
  }));
  return { required: old.required && { nodeSelectorTerms: terms } };
}

/** Converts a node affinity to upstream's internal Go form, which error messages print. */
function internalAffinity(affinity: VolumeNodeAffinity | undefined): object | null {
  if (affinity === undefined) return null;
  const terms = affinity.required?.nodeSelectorTerms?.map(asInternalGoTerm) ?? null;
  return { Required: affinity.required ? { NodeSelectorTerms: terms } : null };
}

function sourcesOf(spec: PersistentVolumeSpec): Record<string, unknown> {
  const present = VOLUME_SOURCES.filter((source) => spec[source] !== undefined);
  return Object.fromEntries(present.map((source) => [source, spec[source]]));
}
