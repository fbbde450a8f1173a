// Snapshots of several volumes at one moment (groupsnapshot.storage.k8s.io): custom resources,
// defined in group-snapshot-definitions.ts.
import { defineBuiltinResource } from '../define-resource.ts';
import type { LabelSelector } from '../generated/types.ts';
import type { KubernetesObject } from '../meta/object.ts';
import type {
  SnapshotError,
  SnapshotReference,
  VolumeSnapshotClass,
} from './snapshot-resources.ts';

export interface VolumeGroupSnapshot extends KubernetesObject {
  readonly spec: {
    readonly source: {
      /** Selects the PVCs. */
      readonly selector?: LabelSelector;
      readonly volumeGroupSnapshotContentName?: string;
    };
    readonly volumeGroupSnapshotClassName?: string;
  };
  readonly status?: {
    readonly boundVolumeGroupSnapshotContentName?: string;
    readonly creationTime?: string;
    readonly readyToUse?: boolean;
    readonly error?: SnapshotError;
  };
}

export type VolumeGroupSnapshotClass = VolumeSnapshotClass;

/** One snapshot of a group, as its driver reports it. */
export interface VolumeSnapshotInfo {
  readonly volumeHandle?: string;
  readonly snapshotHandle?: string;
  /** Nanoseconds since the epoch, which are parsed as a bigint. */
  readonly creationTime?: number | bigint;
  readonly readyToUse?: boolean;
  /** In bytes. */
  readonly restoreSize?: number;
}

export interface VolumeGroupSnapshotContent extends KubernetesObject {
  readonly spec: {
    readonly deletionPolicy: 'Delete' | 'Retain';
    readonly driver: string;
    readonly source: {
      readonly volumeHandles?: readonly string[];
      readonly groupSnapshotHandles?: {
        readonly volumeGroupSnapshotHandle: string;
        readonly volumeSnapshotHandles: readonly string[];
      };
    };
    readonly volumeGroupSnapshotClassName?: string;
    readonly volumeGroupSnapshotRef: SnapshotReference;
  };
  readonly status?: {
    readonly volumeGroupSnapshotHandle?: string;
    readonly creationTime?: string;
    readonly readyToUse?: boolean;
    readonly error?: SnapshotError;
    readonly volumeSnapshotInfoList?: readonly VolumeSnapshotInfo[];
  };
}

export const GROUP_SNAPSHOT_GROUP = 'groupsnapshot.storage.k8s.io';
const V1 = `${GROUP_SNAPSHOT_GROUP}/v1`;
const status = ['status'];

export const volumeGroupSnapshots = defineBuiltinResource<VolumeGroupSnapshot>(
  V1,
  ['volumegroupsnapshots', 'VolumeGroupSnapshot'],
  { shortNames: ['vgs'], subresources: status },
);
export const volumeGroupSnapshotClasses = defineBuiltinResource<VolumeGroupSnapshotClass>(
  V1,
  ['volumegroupsnapshotclasses', 'VolumeGroupSnapshotClass'],
  { cluster: true, shortNames: ['vgsclass', 'vgsclasses'] },
);
export const volumeGroupSnapshotContents = defineBuiltinResource<VolumeGroupSnapshotContent>(
  V1,
  ['volumegroupsnapshotcontents', 'VolumeGroupSnapshotContent'],
  { cluster: true, shortNames: ['vgsc', 'vgscs'], subresources: status },
);
