import { expect, test } from 'vitest';
import type { StatefulSet } from '../../../../core/api/generated/types.ts';
import { concernText } from '../../../../core/base/pure/warning.ts';
import { buildFacts } from '../facts.fixture.ts';
import { build, CRASHED, podNamed } from '../objects.fixture.ts';
import { explainSetService, notesOnSetService } from './explain-set-service.ts';

test('a missing governing Service is named beside other reasons, once a member runs', () => {
  const labels = { app: 'db' };
  const spec = { serviceName: 'db', selector: { matchLabels: labels }, template: {} };
  const owner = { ...build<StatefulSet>('StatefulSet', 'db', { spec }), apiVersion: 'apps/v1' };
  const notesFor = (phase: string, services: string[]) => {
    const pods = [podNamed('db-0', { owner, labels, phase, status: CRASHED })];
    const facts = buildFacts({ pods, services: services.map((name) => build('Service', name)) });
    return notesOnSetService(owner, facts, []).map(concernText);
  };
  expect(notesFor('Running', [])).toEqual([expect.stringContaining('Service db does not exist')]);
  expect(notesFor('Running', ['db'])).toEqual([]);
  expect(notesFor('Pending', [])).toEqual([]);
});

test('a set without members needs no Service', () => {
  const reasonFor = (replicas: number) => {
    const spec = { replicas, serviceName: 'db', selector: {}, template: {} };
    return explainSetService(
      build('StatefulSet', 'db', { spec }),
      buildFacts({ services: [] }),
      true,
    )?.reason;
  };
  expect([reasonFor(1), reasonFor(0)]).toEqual(['ServiceMissing', undefined]);
});
