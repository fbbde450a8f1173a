// The types of volume snapshots (snapshot.storage.k8s.io). Their CRDs are in
// snapshot-definitions.ts.
import { defineBuiltinResource } from '../define-resource.ts';
import type { KubernetesObject } from '../meta/object.ts';

export interface SnapshotError {
  readonly time?: string;
  readonly message?: string;
}

export interface VolumeSnapshot extends KubernetesObject {
  readonly spec: {
    readonly source: {
      readonly persistentVolumeClaimName?: string;
      readonly volumeSnapshotContentName?: string;
    };
    readonly volumeSnapshotClassName?: string;
  };
  readonly status?: {
    readonly boundVolumeSnapshotContentName?: string;
    readonly creationTime?: string;
    readonly readyToUse?: boolean;
    readonly restoreSize?: string;
    readonly error?: SnapshotError;
    readonly volumeGroupSnapshotName?: string;
  };
}

/** Refers from a VolumeSnapshotContent to its snapshot. */
export interface SnapshotReference {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly uid?: string;
}

export interface VolumeSnapshotClass extends KubernetesObject {
  readonly driver: string;
  readonly deletionPolicy: 'Delete' | 'Retain';
  readonly parameters?: Readonly<Record<string, string>>;
}

export interface VolumeSnapshotContent extends KubernetesObject {
  readonly spec: {
    readonly deletionPolicy: 'Delete' | 'Retain';
    readonly driver: string;
    readonly source: { readonly volumeHandle?: string; readonly snapshotHandle?: string };
    readonly sourceVolumeMode?: string;
    readonly volumeSnapshotClassName?: string;
    readonly volumeSnapshotRef: SnapshotReference;
  };
  readonly status?: {
    readonly snapshotHandle?: string;
    /** Nanoseconds since the epoch, which are parsed as a bigint. */
    readonly creationTime?: number | bigint;
    readonly readyToUse?: boolean;
    /** In bytes. */
    readonly restoreSize?: number;
    readonly error?: SnapshotError;
    readonly volumeGroupSnapshotHandle?: string;
  };
}

export const SNAPSHOT_GROUP = 'snapshot.storage.k8s.io';
const V1 = `${SNAPSHOT_GROUP}/v1`;
const status = ['status'];

export const volumeSnapshots = defineBuiltinResource<VolumeSnapshot>(
  V1,
  ['volumesnapshots', 'VolumeSnapshot'],
  {
    shortNames: ['vs'],
    subresources: status,
  },
);
export const volumeSnapshotClasses = defineBuiltinResource<VolumeSnapshotClass>(
  V1,
  ['volumesnapshotclasses', 'VolumeSnapshotClass'],
  { cluster: true, shortNames: ['vsclass', 'vsclasses'] },
);
export const volumeSnapshotContents = defineBuiltinResource<VolumeSnapshotContent>(
  V1,
  ['volumesnapshotcontents', 'VolumeSnapshotContent'],
  { cluster: true, shortNames: ['vsc', 'vscs'], subresources: status },
);

/**
 * The annotations that mark the default VolumeSnapshotClass and the default
 * VolumeGroupSnapshotClass.
 */
const DEFAULT_CLASS = [
  'snapshot.storage.kubernetes.io/is-default-class',
  'groupsnapshot.storage.kubernetes.io/is-default-class',
];

export const isDefaultClass = ({ metadata }: VolumeSnapshotClass) =>
  DEFAULT_CLASS.some((mark) => metadata.annotations?.[mark] === 'true');
