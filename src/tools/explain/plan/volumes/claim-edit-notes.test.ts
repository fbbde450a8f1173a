import { expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { LABEL } from '../../../../core/api/ordinal/claim-fields.ts';
import { buildSet } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { noteText } from '../../published.ts';
import { buildFacts, warningAbout } from '../facts.fixture.ts';
import {
  notesOnAttributesClasses,
  notesOnClaimEdits,
  notesOnClaimTemplateChange,
} from './claim-edit-notes.ts';

const FAST = { volumeAttributesClassName: 'fast' };

const claimOf = (spec: object, status: object = {}): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'shop', name: 'data-web-0' },
  spec,
  status: { phase: 'Bound', ...status },
});

test('OS-418: why reports a driver that refuses a class or does not answer, and not one that has applied it', () => {
  const notesOn = (status: object) =>
    notesOnAttributesClasses([claimOf(FAST, status)], buildFacts());
  const conditions = [{ type: 'ModifyVolumeError', status: 'True', message: 'too many IOPS' }];
  expect(notesOn({ modifyVolumeStatus: { status: 'Infeasible' }, conditions })).toEqual([
    'the storage driver has refused the VolumeAttributesClass fast for PVC data-web-0: too many IOPS; name another class',
  ]);
  expect(notesOn({})).toEqual([expect.stringContaining('it has not answered')]);
  expect(notesOn({ currentVolumeAttributesClassName: 'fast' })).toEqual([]);
});

test('OS-418: why reports a class that the API server refuses, with the cause', () => {
  const claimEdits = [
    { template: 'data', members: '0', fields: ['spec.volumeAttributesClassName'] },
  ];
  const set: AnySet = {
    ...buildSet({ volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: FAST }] }),
    kind: 'OrdinalSet',
    status: { replicas: 1, observedGeneration: 1, claimEdits },
  };
  const events = [warningAbout(set, 'FailedClaimEdit', 'PVC data-web-0 cannot get it: quota')];
  expect(notesOnClaimEdits(set, buildFacts({ claims: [claimOf({})], events }))).toEqual([
    expect.stringMatching(/fast from the claim template has not reached PVC data-web-0; .*quota$/),
  ]);
});

test('plan warns of a label that the API server would reject', () => {
  const claimEdits = [{ template: 'data', members: '0', fields: [`${LABEL}team`] }];
  const metadata = { name: 'data', labels: { team: 'bad value!' } };
  const set: AnySet = {
    ...buildSet({ volumeClaimTemplates: [{ metadata }] }),
    kind: 'OrdinalSet',
    status: { replicas: 1, observedGeneration: 1, claimEdits },
  };
  expect(
    notesOnClaimTemplateChange(set, buildFacts({ claims: [claimOf({})] })).map(noteText),
  ).toEqual([expect.stringMatching(/^warning: the label team is invalid/)]);
});
