import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { lintObjects } from '../lint-objects.ts';
import { claim, deployment, mountAt, object, set } from '../manifests.fixture.ts';
import { writtenObjectsIn, fieldLocation } from '../plan/manifest-lines.ts';

const found = (one: KubernetesObject, renders = {}) =>
  lintObjects({ current: [one], ...renders })
    .findings.filter(({ rule }) => rule === 'unknown-field')
    .map(({ severity, steps }) => `${severity}: ${steps[0]?.how}`)
    .join('\n');

const SINGULAR = set('db', { spec: { volumeClaimTemplate: [] } });

test.each([
  [SINGULAR, /^error.* spec.volumeClaimTemplates\?$/],
  [set('db', { pod: { volumeClaimTemplates: [] } }), /^error.* spec.volumeClaimTemplates\?$/],
  [deployment('db', { pod: mountAt('/data') }), /^error.*\.containers\[\].volumeMounts\?$/],
  [set('db', { pod: { quantumPolicy: 'Always' } }), /^warning.*newer version/],
  [object('apps/v1 Statefulset', 'db'), /^error.*StatefulSet in apps\/v1/],
  [object('apps/v1 Deploymnet', 'db'), /^error.*Deployment in apps\/v1/],
  [object('v1 StatefulSet', 'db'), /^error.*StatefulSet in apps\/v1/],
  [object('apps/v1 QuantumSet', 'db'), /^warning.*newer version/],
  [set('db'), /^$/],
  [object('v1 Secret', 'db', { sops: {} }), /^$/],
  [object('example.com/v1 Statefulset', 'db', { spec: { any: 1 } }), /^$/],
  [object('policy/v1beta1 PodSecurityPolicy', 'db'), /^$/],
  [
    object('autoscaling/v1 HorizontalPodAutoscaler', 'db', {
      spec: { targetCPUUtilizationPercentage: 1 },
    }),
    /^$/,
  ],
])('an unknown field is reported with a suggestion (manifest %#)', (one, expected) =>
  expect(found(one)).toMatch(expected),
);

test('an unknown field is a warning if it is not new, or if Helm may drop it harmlessly', () => {
  expect(found(SINGULAR, { previous: [SINGULAR] })).toMatch(/^warning/);
  expect(found(SINGULAR, { release: 'db' })).toMatch(/^error/);
  const other = set('db', { container: { securityContext: { fsGroup: 1 } } });
  expect(found(other)).toMatch(/^error.*template.spec.securityContext.fsGroup/);
  expect(found(other, { release: 'db' })).toMatch(/^warning/);
});

test('an invalid quantity is named', () => {
  expect(() => found(claim('db', { resources: { requests: { storage: '10GB' } } }))).toThrow(
    'spec.resources.requests.storage must be a quantity such as 10Gi',
  );
});

const TEXT = `kind: Pod
metadata: {name: other}
spec: {volumeMounts: []}
---
kind: Pod
metadata:
  name: {{ .Release.Name }}
spec:
  containers:
  - name: a
    volumeMounts: []
  - name: b
    volumeMounts: [{name: data,
      mountpath: /data}]
  volumeMounts: []`;

test.each([
  [['kind'], 5],
  [['spec', 'volumeMounts'], 15],
  [['spec', 'containers', 1, 'volumeMounts'], 13],
  [['spec', 'containers', 1, 'volumeMounts', 0, 'mountpath'], 14],
  [['spec', 'absent'], undefined],
])('fieldLocation() finds the field %j at line %s', (path, line) => {
  const files = [{ path: 'pod.yaml', text: TEXT }];
  expect(
    fieldLocation({ object: object('v1 Pod', 'db'), path }, files.flatMap(writtenObjectsIn))?.line,
  ).toBe(line);
});
