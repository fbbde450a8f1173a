import { expect, it } from 'vitest';
import { buildSet } from '../../statefulset/controller/plan/testing/set-builder.ts';
import { notesOnSameNamedSet } from './forecast-set-change.ts';
import { memberOf, withObservedStatus } from './plan/facts.fixture.ts';
import { noteText } from './published.ts';
import { writeStep } from './written.ts';

it('a manifest that still has the kind StatefulSet gets a warning first', () => {
  const set = withObservedStatus(buildSet());
  const notesWith = (kind: string) => {
    const owner = { apiVersion: 'v1', kind, name: 'web', uid: 'other', controller: true };
    const pod = memberOf(set, 0);
    const pods = [{ ...pod, metadata: { ...pod.metadata, ownerReferences: [owner] } }];
    return notesOnSameNamedSet(set, pods, writeStep);
  };
  expect(notesWith('OrdinalSet')?.map(noteText)[0]).toMatch(
    /^warning: Helm .* delete the running OrdinalSet/,
  );
  expect(notesWith('ReplicaSet')).toBeUndefined();
});
