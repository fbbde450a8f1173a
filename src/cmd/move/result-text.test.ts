import { expect, test } from 'vitest';
import { HELM_RELEASE_NAME, HELM_RELEASE_NAMESPACE } from '../../core/api/meta/helm-release.ts';
import type { MoveRequest } from '../../tools/move/move-state.ts';
import type { SideView } from '../../tools/move/plan/view.ts';
import { setWith } from '../../tools/move/plan/views.fixture.ts';
import { finishedMoveText } from './result-text.ts';

const annotations = { [HELM_RELEASE_NAME]: 'ha', [HELM_RELEASE_NAMESPACE]: 'default' };
const setOf = (name: string) => setWith({ replicas: 1 }, { name, annotations });
const MOVE = 'move release/ha -n default --to=b';

test.each([
  [[], false, 'helm uninstall ha -n default --kube-context a'],
  [['pri'], false, `${MOVE} --context a`],
  [['pri', 'sen'], false, `${MOVE} --at-once --context a`],
  [['pri', 'sen'], true, `${MOVE} --back --at-once --context a`],
])(
  'with the sets %j still at the source (--back: %s), the last step is %s',
  (sets, isBack, step) => {
    const [from, to] = isBack ? ['b', 'a'] : ['a', 'b'];
    const request = {
      from: { name: from },
      to: { name: to },
      name: { kind: 'StatefulSet', namespace: 'default', name: 'rep' },
      isBack,
      moveOptions: ['--to=b', ...(isBack ? ['--back'] : [])],
    } as unknown as MoveRequest;
    const set = setOf('rep');
    const left = [{ set, claims: [] } as unknown as SideView];
    const text = finishedMoveText(
      request,
      { arrived: [set], left, beside: sets.map(setOf), schedules: [] },
      { from: { context: from }, to: { context: to } },
    );
    expect(text.trimEnd().split('\n').at(-1)).toContain(step);
    expect(text.includes('helm uninstall')).toBe(sets.length === 0);
  },
);

test('a release whose PVC has stayed behind is not to be uninstalled', () => {
  const name = { kind: 'StatefulSet', namespace: 'default', name: 'db' };
  const request = { from: { name: 'a' }, to: { name: 'b' }, name } as unknown as MoveRequest;
  const set = setOf('db');
  const metadata = { namespace: 'default', name: 'dumps', annotations };
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata,
    spec: { volumeName: 'pv' },
  };
  const left = [{ set, claims: [claim] } as unknown as SideView];
  const text = finishedMoveText(
    request,
    { arrived: [set], left, beside: [], schedules: [] },
    { from: {}, to: {} },
  );
  expect(text).toMatch(/Do not uninstall the release yet.*pvc\/dumps/);
  expect(text).not.toContain('helm uninstall');
});
