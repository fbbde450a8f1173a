import { expect, test } from 'vitest';
import type { Ingress } from '../../../core/api/generated/types.ts';
import { OWN_INGRESS_CLASS } from '../../../core/api/networking/own-classes.ts';
import { ingressClasses, ingresses } from '../../../core/api/other-resources.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { createMemoryStore } from '../../storage/memory-store.ts';
import { ensureStored } from '../registry/ensure-stored.ts';
import { missingControllerWarnings, ingressUpdateWarnings } from './unattended-kinds.ts';

test('ingress-nginx annotations cause a warning only for the built-in controller', async () => {
  const store = createMemoryStore({ logger: silentLogger });
  await store.start();
  const options = { store, clock: new ManualClock(), random: seededRandom(1) };
  const spec = { controller: 'k8s.io/ingress-nginx' };
  const nginx = { ...OWN_INGRESS_CLASS, metadata: { name: 'nginx' }, spec };
  for (const object of [OWN_INGRESS_CLASS, nginx]) {
    await ensureStored(options, { resource: ingressClasses, object, improve: () => undefined });
  }
  const context = { store, components: new Set(['scheduler'] as const), policies: undefined };
  const ingressOf = (ingressClassName: string, annotation: string): Ingress => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { annotations: { [`nginx.ingress.kubernetes.io/${annotation}`]: 'value' } },
    spec: { ingressClassName },
  });
  const warningsFor = (ingressClassName: string, annotation: string) =>
    missingControllerWarnings(context, ingresses, ingressOf(ingressClassName, annotation));
  expect(warningsFor('ordinal', 'auth-url')).toEqual([expect.stringContaining('/auth-url')]);
  expect(warningsFor('ordinal', 'backend-protocol')).toEqual([]);
  expect(warningsFor('nginx', 'auth-url')).toEqual([]);

  const old = ingressOf('ordinal', 'backend-protocol');
  const object = ingressOf('ordinal', 'auth-url');
  expect(ingressUpdateWarnings(context, ingresses, { old, object })).toHaveLength(1);
  expect(ingressUpdateWarnings(context, ingresses, { old: object, object })).toEqual([]);
  await store.stop();
});
