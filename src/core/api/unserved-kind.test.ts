import { expect, test } from 'vitest';
import type { KubernetesObject } from './meta/object.ts';
import { unservedKindMessage } from './unserved-kind.ts';

const refusal = (apiVersion: string, kind: string, served: string[], manifests: object[] = []) =>
  unservedKindMessage(
    { apiVersion, kind, metadata: {} },
    { served, manifests: manifests as KubernetesObject[] },
  );

test.each([
  ['apps/v1', 'Statefulset', ['StatefulSet'], 'did you mean StatefulSet in apps/v1?'],
  ['apps/v1', 'OrdinalSet', ['StatefulSet'], 'OrdinalSet in apps.ordinal.dev/v1alpha1?'],
  ['policy/v1beta1', 'PodDisruptionBudget', [], 'PodDisruptionBudget in policy/v1?'],
  ['example.com/v1', 'Widgte', ['Widget'], 'no kind Widgte in example.com/v1'],
])('the unserved kind %s %s is reported as a mistake', (apiVersion, kind, served, message) => {
  expect(refusal(apiVersion, kind, served)).toContain(message);
});

test('an unserved kind is not reported if its operator may be installed later, or its CRD is among the manifests', () => {
  expect(refusal('example.com/v1', 'Widget', [])).toBeUndefined();
  expect(refusal('apps.ordinal.dev/v1alpha1', 'OrdinalSet', [])).toBeUndefined();
  const spec = { group: 'example.com', names: { kind: 'Gadget' } };
  const definition = { kind: 'CustomResourceDefinition', spec };
  expect(refusal('example.com/v1', 'Gadget', ['Widget'], [definition])).toBeUndefined();
});
