import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { withMergePatches } from '../operators/for-operators.ts';
import { confineToNamespace } from './trial-copy.ts';
import { meshOptInPatch } from './without-mesh.ts';

const ISTIO = 'sidecar.istio.io/inject';
const meshed = {
  labels: { app: 'db', [ISTIO]: 'true' },
  annotations: { 'linkerd.io/inject': 'enabled' },
};
const setWith = (matchLabels: object) =>
  ({
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    metadata: { name: 'db' },
    spec: {
      selector: { matchLabels },
      template: { metadata: meshed, spec: { containers: [] } },
      overrides: [{ ordinals: [0], template: { metadata: meshed } }],
    },
  }) as AnySet;
const confine = <T extends KubernetesObject>(object: T) =>
  confineToNamespace(object, { claims: [], cluster: undefined });
const OPTED_OUT = {
  labels: { [ISTIO]: 'false', 'istio.io/dataplane-mode': 'none' },
  annotations: { 'linkerd.io/inject': 'disabled' },
};

test('an isolated copy opts out of Istio and Linkerd, and the printed patch opts in again', () => {
  const original = setWith({ app: 'db' });
  const copy = confine(original);
  const template = { metadata: OPTED_OUT };
  expect(copy.spec).toMatchObject({ template, overrides: [{ template }] });
  const lifted = withMergePatches(copy, meshOptInPatch(original) as never) as AnySet;
  expect(lifted.spec?.template.metadata).toEqual(meshed);
});

test('a label that the selector needs stays as it is', () => {
  expect(confine(setWith(meshed.labels)).spec?.template.metadata?.labels).toMatchObject(
    meshed.labels,
  );
});

test('a MongoDB opts out through its template patch', () => {
  const mongodb = {
    apiVersion: 'databases.ordinal.dev/v1alpha1',
    kind: 'MongoDB',
    metadata: {},
    spec: {},
  };
  expect(confine(mongodb).spec).toMatchObject({ template: { metadata: OPTED_OUT } });
});
