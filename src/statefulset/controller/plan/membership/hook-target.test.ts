import { describe, expect, it } from 'vitest';
import type { AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { buildMemberPod } from '../new-pod.ts';
import { buildRevision } from '../revisions.ts';
import { actionsOf, buildOrdinalSet, planForPods } from '../testing/rules-test-kit.ts';

const templateOf = (...names: string[]) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: names.map((name) => ({ name, image: name })) },
});

/** The container in which `leave` runs in a pod of `main` and `exporter`, behind injected ones. */
function containerOfHook(spec: Partial<AnySetSpec>, injected: string[] = []) {
  const hooks = { leave: { command: ['leave'] } };
  const set = buildOrdinalSet({
    replicas: 0,
    hooks,
    template: templateOf('main', 'exporter'),
    ...spec,
  });
  const before = buildOrdinalSet({ ...set.spec, template: templateOf('main', 'exporter') });
  const current = buildRevision(before, { revision: 1, collisionCount: 0 });
  const update = buildRevision(set, { revision: 2, collisionCount: 0 });
  const built = buildMemberPod(before, 0, current);
  const containers = [
    ...templateOf(...injected).spec.containers,
    ...(built.spec?.containers ?? []),
  ];
  const conditions = [{ type: 'Ready', status: 'True' }];
  const pod = { ...built, spec: { containers }, status: { phase: 'Running', conditions } };
  const revisions = { current, update, collisionCount: 0, known: [current, update] };
  const [action] = actionsOf(planForPods(set, [pod], { revisions }));
  return action?.type === 'run-hook' ? action.call.hook.container : undefined;
}

describe('OS-325: a hook without a container', () => {
  it('runs in the first container of the template, not in an injected sidecar', () => {
    expect(containerOfHook({}, ['proxy'])).toBe('main');
  });

  it('follows the revision of the pod when the template has changed', () => {
    expect(containerOfHook({ template: templateOf('exporter', 'main') })).toBe('main');
  });

  it('skips containers that an override adds or removes', () => {
    const overriding = (container: object) => ({
      overrides: [{ ordinals: [0], template: { spec: { containers: [container] } } }],
    });
    expect(containerOfHook(overriding({ name: 'backup', image: 'backup' }))).toBe('main');
    expect(containerOfHook(overriding({ name: 'main', $patch: 'delete' }))).toBe('exporter');
  });
});

it('OS-325: a hook runs in the container that it names', () => {
  const leave = { command: ['leave'], container: 'exporter' };
  expect(containerOfHook({ hooks: { leave } })).toBe('exporter');
});
