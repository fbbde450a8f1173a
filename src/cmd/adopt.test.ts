// Whom `ordinal adopt` warns of helm.
import { expect, it } from 'vitest';
import { followUpText, helmWarning } from './adopt.ts';

const set = (metadata: object) => ({
  apiVersion: 'apps.ordinal.dev/v1alpha1',
  kind: 'OrdinalSet',
  metadata: { name: 'web', ...metadata },
});

it('adopt warns how to change the Helm chart, and names the release if it is known', () => {
  const annotations = { 'meta.helm.sh/release-name': 'shop' };
  expect(helmWarning(set({ annotations }), 'StatefulSet')).toMatch(
    /^Helm release shop still describes a StatefulSet.*v1alpha1 and kind: OrdinalSet.*--post-renderer ordinal.*ordinal integration helm DIR.*helm plugin install DIR.*unchanged values.*resource-policy=keep/,
  );
  const labels = { 'app.kubernetes.io/managed-by': 'Helm' };
  expect(helmWarning(set({ labels }), 'StatefulSet')).toContain('The Helm release still');
});

it('adopt prints no Helm warning for a set that Helm does not manage', () => {
  const labels = { 'app.kubernetes.io/managed-by': 'Kustomize' };
  expect(helmWarning(set({ labels }), 'StatefulSet')).toBeUndefined();
});

it('adopt says what else must follow the new kind', () => {
  expect(followUpText(set({}))).toMatch(
    /manifest.*kind: OrdinalSet.*autoscaler.*oset\/web.*Reloader/s,
  );
  expect(followUpText({ ...set({}), kind: 'StatefulSet' })).not.toContain('Reloader');
});
