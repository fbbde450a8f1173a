import { expect, test } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import type { ClusterFacts } from '../facts.ts';
import { podNamed } from '../objects.fixture.ts';
import { missingConfigOf } from './missing-config.ts';

function podWith(...secrets: string[]): Pod {
  const envFrom = secrets.map((name) => ({ secretRef: { name } }));
  const env = [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'settings', key: 'mode' } } }];
  const spec = { containers: [{ name: 'c', envFrom, env }] };
  return { ...podNamed('db-0'), spec, status: { phase: 'Running' } };
}

function reasonWith(running: Pod[]) {
  const next = podWith('old', 'new');
  const namespace = namespaceOf(next);
  const exists = new Map(['old', 'new'].map((name) => [`Secret/${namespace}/${name}`, false]));
  const keys = new Map([[`ConfigMap/${namespace}/settings`, []]]);
  const facts: Partial<ClusterFacts> = { pods: running, exists, keys };
  const { message, opens = [] } = missingConfigOf(next, facts as ClusterFacts) ?? {};
  const steps = opens.map(({ how, commands }) =>
    [how, ...commands.map(({ args }) => args.join(' '))].join('\n'),
  );
  return { message, steps };
}

test('a forecast names all that a new pod lacks', () => {
  const { message, steps } = reasonWith([]);
  expect(message).toBe(
    'the Secret old does not exist, and the Secret new does not exist, and the ConfigMap settings lacks the key mode',
  );
  expect(steps).toEqual([expect.stringMatching(/generic old .*\n.*generic new /)]);
});

test('the values that a running pod still has are restored, and never made up', () => {
  const [keep, add] = reasonWith([podWith('old')]).steps;
  expect(keep).toMatch(/with the same values\nrestore SOURCE secret\/old [^\n]*$/);
  expect(add).toContain('generic new');
  expect(add).not.toContain('generic old');
  expect(reasonWith([podWith('old', 'new')]).steps.join()).not.toContain('KEY=VALUE');
});
