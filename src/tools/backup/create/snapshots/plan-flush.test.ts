import { expect, it } from 'vitest';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { claimsToFlush } from './plan-flush.ts';

const NAMES = ['data', 'dumps'];
const claims = NAMES.map((name) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
}));
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {},
  spec: {
    containers: [
      { name: 'main', volumeMounts: NAMES.map((name) => ({ name, mountPath: `/${name}` })) },
    ],
    volumes: NAMES.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  },
  status: { containerStatuses: [{ name: 'main', state: { running: {} } }] },
} as never;

it.for([
  { script: undefined, hasSaved: false, flushed: [] },
  { script: undefined, hasSaved: true, flushed: NAMES },
  { script: 'pg_dump >/dumps/all.sql', hasSaved: false, flushed: NAMES },
  { script: 'fsfreeze -f /data && fsfreeze -f "/dumps"', hasSaved: true, flushed: [] },
  { script: 'for one in $DISKS; do fsfreeze -f $one; done', hasSaved: false, flushed: [] },
  { script: 'pg_dump >/dumps/all.sql; fsfreeze -f /data', hasSaved: false, flushed: ['dumps'] },
])('after the hook $script, with a save: $hasSaved', ({ script, hasSaved, flushed }) => {
  const common = { container: 'main', timeoutMs: undefined, mayFail: false };
  const hook = script === undefined ? undefined : { command: ['sh', '-c', script], ...common };
  expect(claimsToFlush({ pod, claims }, { hook, hasSaved }).map(nameOf)).toEqual(flushed);
});
