import { expect, it } from 'vitest';
import { prune } from '../apiextensions/prune.ts';
import { withDefaults as withSchemaDefaults } from '../apiextensions/schema-defaults.ts';
import type { Json } from '../meta/object.ts';
import type { AnySet } from './any-set.ts';
import { withDefaults } from './ordinalset-defaults.ts';
import { ordinalSetDefinition } from './ordinalset-definition.ts';
import { ordinalSetFieldsInUse, ordinalSetSpecFields } from './ordinalset-fields.ts';

const definition = ordinalSetDefinition();
const schema = definition.spec.versions[0]?.schema?.openAPIV3Schema ?? {};
const read = withDefaults({ featureGates: new Map(), emulatedVersion: '1.36' });
const setOf = (spec: object) =>
  ({ apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet', metadata: {}, spec }) as AnySet;

it('OS-106: unknown fields in the pod and claim templates are reported', () => {
  const set = setOf({
    template: { spec: { containers: [{ name: 'c', volumeMount: [] }] } },
    volumeClaimTemplates: [{ spec: { storageClass: 'fast' } }],
  });
  expect(prune(set as unknown as Json, schema, true).unknown).toEqual([
    'spec.template.spec.containers[0].volumeMount',
    'spec.volumeClaimTemplates[0].spec.storageClass',
  ]);
});

it('OS-106: the template schema does not change the templates of a set that was stored without it', () => {
  const resources = { limits: { cpu: 0.5, memory: '1Gi' } };
  const container = {
    name: 'c',
    resources,
    env: null,
    args: [null],
    typo: 1,
    ports: [{ containerPort: 1 }],
  };
  const stored = setOf({
    template: {
      metadata: { creationTimestamp: null, annotations: { empty: null } },
      spec: { containers: [container] },
    },
    volumeClaimTemplates: [
      { kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, status: { phase: 'Pending' } },
    ],
    overrides: [
      {
        ordinals: [0],
        template: { spec: { newer: 1, containers: [{ $patch: 'replace' }], affinity: null } },
      },
    ],
  });
  const served = withSchemaDefaults(prune(stored as unknown as Json, schema, true).value, schema);
  const templatesOf = (set: unknown) => {
    const { template, volumeClaimTemplates, overrides } = read(set as AnySet).spec ?? {};
    return { template, volumeClaimTemplates, overrides };
  };
  expect(templatesOf(served)).toEqual(templatesOf(stored));
});

it("OS-108: the CRD's pod template schema sets a list type only on lists whose keys must be unique in a pod", () => {
  const keyed = new Set<string>();
  JSON.stringify(schema.properties?.['spec']?.properties?.['template'], (name, value: unknown) => {
    if ((value as typeof schema)['x-kubernetes-list-type']) keyed.add(name);
    return value;
  });
  expect([...keyed].toSorted()).toEqual([
    'containers',
    'evictionResponders',
    'initContainers',
    'resourceClaims',
    'schedulingGates',
    'topologySpreadConstraints',
    'volumeDevices',
    'volumeMounts',
    'volumes',
  ]);
});

it('OS-106: the CRD fits twice into the annotation that kubectl apply writes', () => {
  expect(JSON.stringify(definition).length).toBeLessThan(128 * 1024);
});

it('OS-503: every OrdinalSet-only spec field reaches the controller, and is detected by adopt', () => {
  const spec = Object.fromEntries(Object.keys(ordinalSetSpecFields).map((name) => [name, name]));
  const set = read(setOf({ ...spec, template: {} }));
  expect(set.spec).toMatchObject(spec);
  expect(ordinalSetFieldsInUse(set.spec)).toEqual(Object.keys(spec).map((name) => `spec.${name}`));
  const rollingUpdate = { onFailure: 'Wait', podUpdatePolicy: 'InPlaceIfPossible', maxSurge: 0 };
  expect(
    ordinalSetFieldsInUse({ ordinals: { removed: [] }, updateStrategy: { rollingUpdate } }),
  ).toEqual(['spec.updateStrategy.rollingUpdate.podUpdatePolicy']);
});
