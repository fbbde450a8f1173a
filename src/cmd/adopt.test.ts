// Whom `ordinal adopt` warns of helm.
import { expect, it } from 'vitest';
import { helmWarning } from './adopt.ts';

const set = (metadata: object) => ({
  apiVersion: 'apps.ordinal.dev/v1alpha1',
  kind: 'OrdinalSet',
  metadata: { name: 'web', ...metadata },
});

it('says what the chart needs, with the release if it is known', () => {
  const annotations = { 'meta.helm.sh/release-name': 'shop' };
  const wanted = 'unless the chart has apiVersion: apps.ordinal.dev/v1alpha1 and kind: OrdinalSet';
  expect(helmWarning(set({ annotations }), 'StatefulSet')).toBe(
    `the set belongs to the Helm release shop, and the next upgrade will create a StatefulSet beside it ${wanted}; ` +
      'for a chart that you cannot change, pass `--post-renderer ordinal` to every upgrade, ' +
      'because one without it deletes the set (see `ordinal post-render --help`)',
  );
  const labels = { 'app.kubernetes.io/managed-by': 'Helm' };
  expect(helmWarning(set({ labels }), 'StatefulSet')).toContain('the set is managed by Helm');
});

it('is silent about the sets of others', () => {
  const labels = { 'app.kubernetes.io/managed-by': 'Kustomize' };
  expect(helmWarning(set({ labels }), 'StatefulSet')).toBeUndefined();
});
