import { expect, test } from 'vitest';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { StoredVolumeFiles } from '../format/backup-format.ts';
import { verificationScopeOf } from './verification-scope.ts';

const one = (apiVersion: string, title: string, more: object = {}) => {
  const [kind, name] = title.split(' ');
  return {
    object: {
      apiVersion,
      kind,
      metadata: { namespace: 'scratch', name },
      ...more,
    } as KubernetesObject,
  };
};
const running = (app: string, pod: object = {}) => ({
  spec: {
    selector: { matchLabels: { app } },
    template: { spec: { containers: [], serviceAccountName: app, ...pod } },
  },
});
const binding = (name: string) =>
  one('rbac.authorization.k8s.io/v1', `RoleBinding ${name}`, {
    subjects: [{ kind: 'ServiceAccount', name }],
  });
const claim = (name: string) => ({
  ...one('v1', `PersistentVolumeClaim ${name}`),
  volume: {} as StoredVolumeFiles,
});

const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
const started = [
  one('apps/v1', 'StatefulSet db', running('db', { volumes })),
  one('apps/v1', 'Deployment web', running('web')),
  one('v1', 'Service db'),
  binding('db'),
  claim('data'),
];
const acting = [
  one('apps/v1', 'Deployment operator', running('operator')),
  one('apps/v1', 'Deployment agent', running('agent', { hostNetwork: true })),
  one('batch/v1', 'Job migrate', running('migrate', { volumes })),
  one('batch/v1', 'CronJob backup', { spec: { jobTemplate: running('backup') } }),
  one('argoproj.io/v1alpha1', 'Application shop'),
  one('v1', 'Service mail', { spec: { type: 'ExternalName' } }),
];
const all = [
  ...started,
  ...acting,
  binding('operator'),
  binding('backup'),
  one('v1', 'Secret s3'),
  claim('old'),
];
const partsOf = (runIn?: string) =>
  verificationScopeOf(all, { kind: 'Namespace', namespace: 'shop', name: 'shop' }, runIn);

test('the trial copy of a namespace omits objects that act on their own, and lists them as not started', () => {
  expect(partsOf()).toMatchObject({
    wanted: started,
    notStarted: acting.map(({ object }) => `${object.kind} ${nameOf(object)}`),
    unused: [claim('old')],
    apiUsers: [{ matchLabels: { app: 'db' } }],
  });
});

test('the verification command runs in the workload that has the data, or in the one that the user names', () => {
  expect(partsOf().checked.map(nameOf)).toEqual(['db']);
  expect(partsOf('deploy/web').checked.map(nameOf)).toEqual(['web']);
  expect(() => partsOf('deploy/agent')).toThrow('names no workload');
});
