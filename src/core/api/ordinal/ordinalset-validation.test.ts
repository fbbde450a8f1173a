import { expect, test } from 'vitest';
import type { AnySet } from './any-set.ts';
import { withDefaults } from './ordinalset-defaults.ts';
import { validationErrorsOf } from './ordinalset-validation.ts';

function faultsWith(container: object): string[] {
  const labels = { app: 'db' };
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db:1' }] } },
    overrides: [{ ordinals: [0], template: { spec: { containers: [container] } } }],
  };
  const set = {
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    metadata: { name: 'db' },
    spec,
  };
  return validationErrorsOf(
    withDefaults({ featureGates: new Map(), emulatedVersion: '1.36' })(set as AnySet),
  );
}

test('an override may add a container without the fields that have defaults', () => {
  const sidecar = { name: 'exporter', image: 'exporter:1', ports: [{ containerPort: 9216 }] };
  expect(faultsWith(sidecar)).toEqual([]);
  expect(faultsWith({ ...sidecar, imagePullPolicy: 'Often' })).toHaveLength(1);
  expect(faultsWith({ name: 'db', resources: { limits: { cpu: 1 } } })).toEqual([]);
});
