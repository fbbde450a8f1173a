// The controller on a server whose CRD lacks fields.
import { beforeEach, expect, test } from 'vitest';
import type { JSONSchemaProps } from '../../core/api/generated/types.ts';
import { findCondition } from '../../core/api/meta/conditions.ts';
import { isTerminating, nameOf, type Json } from '../../core/api/meta/object.ts';
import { ordinalSetDefinition } from '../../core/api/ordinal/ordinalset-definition.ts';
import { pods } from '../../core/api/resources.ts';
import { DEFAULT_OPTIONS } from './plan/testing/set-builder.ts';
import { ordinalSetKind } from './set-kind.ts';
import { namespace, useController } from './testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const expectedDefinition = ordinalSetDefinition();
let left: string[];
const kit = useController(
  { ...DEFAULT_OPTIONS, expectedDefinition },
  ordinalSetKind(gates, async (pod) => {
    left.push(nameOf(pod));
    return { exitCode: 0, output: '' };
  }),
);

let served: JSONSchemaProps;
function serveWithout(...paths: string[]) {
  served = structuredClone(expectedDefinition.spec.versions[0]!.schema!.openAPIV3Schema!);
  for (const path of paths.map((one) => one.split('.'))) {
    const parentOf = (schema: JSONSchemaProps, name: string) => {
      const member = schema.properties![name]!;
      return (member.items as JSONSchemaProps | undefined) ?? member;
    };
    delete path.slice(0, -1).reduce(parentOf, served).properties![path.at(-1)!];
  }
}

beforeEach(() => {
  left = [];
  serveWithout();
  const { transport } = kit.api;
  const request = transport.request.bind(transport);
  const type = { 'x-kubernetes-group-version-kind': [{ kind: 'OrdinalSet' }] };
  transport.request = async (asked) =>
    asked.path === '/openapi/v3/apis/apps.ordinal.dev/v1alpha1'
      ? ({ components: { schemas: { set: { ...served, ...type } } } } as unknown as Json)
      : await request(asked);
});

const condition = () => findCondition(kit.set().status?.conditions, 'OutdatedCRD');
const running = () => kit.api.list(pods, namespace).filter((pod) => !isTerminating(pod));
const scaleTo = (replicas: number) => kit.change(({ spec }) => void (spec!.replicas = replicas));

test('with an outdated CRD, a set reports the missing fields in a condition and an event, and keeps working', async () => {
  serveWithout('status.rollout', 'spec.template.spec.containers.resizePolicy');
  await kit.restart();
  await kit.create({ replicas: 2 });
  await kit.ready('web-0', 'web-1');
  await scaleTo(1);
  expect(running().map(nameOf)).toEqual(['web-0']);
  const message = condition()?.message;
  expect(message).toContain('drops spec.template.spec.containers.resizePolicy, status.rollout;');
  expect(await kit.eventTexts()).toContain(`OutdatedCRD: ${message}`);
});

test('a set with hooks.leave removes no member until the CRD is replaced, but recreates lost pods', async () => {
  const hooks = { leave: { command: ['leave'] } };
  await kit.create({ replicas: 2, podManagementPolicy: 'Parallel', hooks });
  await kit.ready('web-0', 'web-1');
  serveWithout('status.startedMembers');
  await scaleTo(1);
  await kit.client.resource(pods).delete({ namespace, name: 'web-0' }, { gracePeriodSeconds: 0 });
  await kit.converge();
  await kit.ready('web-0');
  expect([running().length, left]).toEqual([2, []]);
  expect(condition()?.message).toContain('no member is removed');
  expect(kit.set().status?.leavingMembers).toBeUndefined();

  serveWithout();
  await kit.pass(61_000);
  expect([running().map(nameOf), left]).toEqual([['web-0'], ['web-1']]);
  expect(condition()).toBeUndefined();
});
