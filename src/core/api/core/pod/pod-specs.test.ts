import { expect, it } from 'vitest';
import { podTemplateOf } from './pod-specs.ts';

const template = { metadata: {}, spec: { containers: [{ name: 'main' }] } };
const objectOf = (apiVersion: string, kind: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: {},
  spec,
});

it.for([
  objectOf('v1', 'Pod', template.spec),
  objectOf('v1', 'ReplicationController', { template }),
  objectOf('apps/v1', 'Deployment', { template }),
  objectOf('apps/v1', 'DaemonSet', { template }),
  objectOf('apps/v1', 'StatefulSet', { template }),
  objectOf('apps.ordinal.dev/v1alpha1', 'OrdinalSet', { template }),
  objectOf('batch/v1', 'Job', { template }),
  objectOf('batch/v1', 'CronJob', { jobTemplate: { spec: { template } } }),
])('finds the pod template of a $kind', (object) => {
  expect(podTemplateOf(object)?.spec).toBe(template.spec);
});

it('the template of a custom resource may be anything, so it is not taken for one', () => {
  expect(podTemplateOf(objectOf('example.com/v1', 'Job', { template }))).toBeUndefined();
});
