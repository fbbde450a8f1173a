// The CRDs of the snapshot kinds.
import type { CustomResourceDefinition } from '../generated/types.ts';
import {
  buildSnapshotCrd,
  snapshotErrorSchema,
  flag,
  int64,
  object,
  deletionPolicySchema,
  objectReferenceSchema,
  exactlyOneSourceSchema,
  text,
  textMap,
  time,
  type Schema,
} from './definition-parts.ts';
import {
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from './snapshot-resources.ts';

const bytes: Schema = { ...int64, minimum: 0 };
const quantity: Schema = {
  type: 'string',
  pattern: String.raw`^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$`,
};

const snapshot = object(
  {
    spec: object(
      {
        source: exactlyOneSourceSchema({
          persistentVolumeClaimName: text,
          volumeSnapshotContentName: text,
        }),
        volumeSnapshotClassName: text,
      },
      'source',
    ),
    status: object({
      boundVolumeSnapshotContentName: text,
      creationTime: time,
      readyToUse: flag,
      restoreSize: quantity,
      error: snapshotErrorSchema,
      volumeGroupSnapshotName: text,
    }),
  },
  'spec',
);

const snapshotClass = object(
  {
    driver: text,
    deletionPolicy: deletionPolicySchema,
    parameters: textMap,
  },
  'driver',
  'deletionPolicy',
);

const content = object(
  {
    spec: object(
      {
        deletionPolicy: deletionPolicySchema,
        driver: text,
        source: exactlyOneSourceSchema({ volumeHandle: text, snapshotHandle: text }),
        sourceVolumeMode: text,
        volumeSnapshotClassName: text,
        volumeSnapshotRef: objectReferenceSchema,
      },
      'deletionPolicy',
      'driver',
      'source',
      'volumeSnapshotRef',
    ),
    status: object({
      snapshotHandle: text,
      creationTime: int64,
      readyToUse: flag,
      restoreSize: bytes,
      error: snapshotErrorSchema,
      volumeGroupSnapshotHandle: text,
    }),
  },
  'spec',
);

const approval = 'https://github.com/kubernetes-csi/external-snapshotter/pull/419';

export const snapshotDefinitions: readonly CustomResourceDefinition[] = [
  buildSnapshotCrd(volumeSnapshots, {
    approval,
    schema: snapshot,
    columns: [
      ['ReadyToUse', 'boolean', '.status.readyToUse'],
      ['SourcePVC', 'string', '.spec.source.persistentVolumeClaimName'],
      ['SourceSnapshotContent', 'string', '.spec.source.volumeSnapshotContentName'],
      ['RestoreSize', 'string', '.status.restoreSize'],
      ['SnapshotClass', 'string', '.spec.volumeSnapshotClassName'],
      ['SnapshotContent', 'string', '.status.boundVolumeSnapshotContentName'],
      ['CreationTime', 'date', '.status.creationTime'],
    ],
  }),
  buildSnapshotCrd(volumeSnapshotClasses, {
    approval,
    schema: snapshotClass,
    columns: [
      ['Driver', 'string', '.driver'],
      ['DeletionPolicy', 'string', '.deletionPolicy'],
    ],
  }),
  buildSnapshotCrd(volumeSnapshotContents, {
    approval,
    schema: content,
    columns: [
      ['ReadyToUse', 'boolean', '.status.readyToUse'],
      ['RestoreSize', 'integer', '.status.restoreSize'],
      ['DeletionPolicy', 'string', '.spec.deletionPolicy'],
      ['Driver', 'string', '.spec.driver'],
      ['VolumeSnapshotClass', 'string', '.spec.volumeSnapshotClassName'],
      ['VolumeSnapshot', 'string', '.spec.volumeSnapshotRef.name'],
      ['VolumeSnapshotNamespace', 'string', '.spec.volumeSnapshotRef.namespace'],
    ],
  }),
];
