import { expect, test } from 'vitest';
import { buildSetWithClaims } from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { buildFacts, memberOf } from '../facts.fixture.ts';
import { logKey } from '../facts.ts';
import { explainGaleraWait } from './galera.ts';

const WAITS = '[Note] WSREP: No nodes coming from primary view, primary view is not possible';
const GALERA = ['--wsrep-cluster-address=gcomm://web-0.web'];

test.each<[string, { log?: string; args?: string[] }, boolean]>([
  ['a member that looks for a primary view', { log: WAITS }, true],
  ['a member that has restarted, and whose log is not read', { args: GALERA }, true],
  ['a member that has joined', { log: `${WAITS}\nWSREP: New COMPONENT: primary = yes` }, false],
  ['a member with another error', { log: 'unknown variable', args: GALERA }, false],
  ['another program', {}, false],
])('%s', (_, { log = '', args = [] }, getsStep) => {
  const set = structuredClone(buildSetWithClaims());
  const name = set.spec!.volumeClaimTemplates![0]!.metadata.name!;
  const containers = [{ name: 'main', args, volumeMounts: [{ name, mountPath: '/data' }] }];
  set.spec!.template.spec = { containers };
  const status = { name: 'main', image: '', imageID: '', ready: false, restartCount: 1 };
  const containerStatuses = [{ ...status, lastState: { terminated: { exitCode: 1 } } }];
  const pod = memberOf(set, 0, {
    state: 'unready',
    spec: { containers },
    status: { containerStatuses },
  });
  const facts = buildFacts({ pods: [pod], logs: new Map([[logKey(pod, 'main'), log]]) });
  const reason = explainGaleraWait({ set, pods: [pod], opens: [] }, facts);
  expect(JSON.stringify(reason ?? '').includes('/data/grastate.dat')).toBe(getsStep);
});
