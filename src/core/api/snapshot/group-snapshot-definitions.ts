// The CRDs of the group snapshot kinds.
import type { CustomResourceDefinition } from '../generated/types.ts';
import {
  withCelRule,
  buildSnapshotCrd,
  snapshotErrorSchema,
  flag,
  int64,
  list,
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
  volumeGroupSnapshotClasses,
  volumeGroupSnapshotContents,
  volumeGroupSnapshots,
} from './group-snapshot-resources.ts';

const fixed = (name: string, schema: Schema, verb = 'is') =>
  withCelRule(schema, 'self == oldSelf', `${name} ${verb} immutable once set`);

const requirement = object({ key: text, operator: text, values: list(text) }, 'key', 'operator');
const selector = object({ matchLabels: textMap, matchExpressions: list(requirement) });

const className = 'volumeGroupSnapshotClassName';
const snapshot = object(
  {
    spec: object(
      {
        source: exactlyOneSourceSchema({ selector, volumeGroupSnapshotContentName: text }),
        [className]: withCelRule(
          text,
          'size(self) > 0',
          `${className} must not be the empty string when set`,
        ),
      },
      'source',
    ),
    status: object({
      boundVolumeGroupSnapshotContentName: fixed('boundVolumeGroupSnapshotContentName', text),
      creationTime: time,
      readyToUse: flag,
      error: snapshotErrorSchema,
    }),
  },
  'spec',
);

const snapshotClass = object(
  {
    driver: fixed('driver', text),
    deletionPolicy: fixed('deletionPolicy', deletionPolicySchema),
    parameters: fixed('parameters', textMap, 'are'),
  },
  'driver',
  'deletionPolicy',
);

const groupReference: Schema = {
  ...objectReferenceSchema,
  'x-kubernetes-validations': [
    {
      rule: 'has(self.name) && has(self.__namespace__)',
      message: 'both volumeGroupSnapshotRef.name and volumeGroupSnapshotRef.namespace must be set',
    },
    {
      rule: 'self.name == oldSelf.name && self.__namespace__ == oldSelf.__namespace__',
      message: 'volumeGroupSnapshotRef.name and volumeGroupSnapshotRef.namespace are immutable',
    },
    {
      rule: '!has(oldSelf.uid) || (has(self.uid) && self.uid == oldSelf.uid)',
      message: 'volumeGroupSnapshotRef.uid is immutable once set',
    },
  ],
};

const handles = object(
  { volumeGroupSnapshotHandle: text, volumeSnapshotHandles: list(text) },
  'volumeGroupSnapshotHandle',
  'volumeSnapshotHandles',
);

const content = object(
  {
    spec: object(
      {
        deletionPolicy: deletionPolicySchema,
        driver: fixed('driver', text),
        source: exactlyOneSourceSchema({
          volumeHandles: list(text),
          groupSnapshotHandles: handles,
        }),
        [className]: fixed(className, text),
        volumeGroupSnapshotRef: groupReference,
      },
      'deletionPolicy',
      'driver',
      'source',
      'volumeGroupSnapshotRef',
    ),
    status: object({
      volumeGroupSnapshotHandle: fixed('volumeGroupSnapshotHandle', text),
      creationTime: time,
      readyToUse: flag,
      error: snapshotErrorSchema,
      volumeSnapshotInfoList: list(
        object({
          volumeHandle: text,
          snapshotHandle: text,
          creationTime: int64,
          readyToUse: flag,
          restoreSize: int64,
        }),
      ),
    }),
  },
  'spec',
);

const common = {
  approval: 'https://github.com/kubernetes-csi/external-snapshotter/pull/1337',
  alsoServed: ['v1beta2'],
};

export const groupSnapshotDefinitions: readonly CustomResourceDefinition[] = [
  buildSnapshotCrd(volumeGroupSnapshots, {
    ...common,
    schema: snapshot,
    columns: [
      ['ReadyToUse', 'boolean', '.status.readyToUse'],
      ['VolumeGroupSnapshotClass', 'string', `.spec.${className}`],
      ['VolumeGroupSnapshotContent', 'string', '.status.boundVolumeGroupSnapshotContentName'],
      ['CreationTime', 'date', '.status.creationTime'],
    ],
  }),
  buildSnapshotCrd(volumeGroupSnapshotClasses, {
    ...common,
    schema: snapshotClass,
    columns: [
      ['Driver', 'string', '.driver'],
      ['DeletionPolicy', 'string', '.deletionPolicy'],
    ],
  }),
  buildSnapshotCrd(volumeGroupSnapshotContents, {
    ...common,
    schema: content,
    columns: [
      ['ReadyToUse', 'boolean', '.status.readyToUse'],
      ['DeletionPolicy', 'string', '.spec.deletionPolicy'],
      ['Driver', 'string', '.spec.driver'],
      ['VolumeGroupSnapshotClass', 'string', `.spec.${className}`],
      ['VolumeGroupSnapshotNamespace', 'string', '.spec.volumeGroupSnapshotRef.namespace'],
      ['VolumeGroupSnapshot', 'string', '.spec.volumeGroupSnapshotRef.name'],
    ],
  }),
];
