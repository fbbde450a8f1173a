// What `why` and `plan` say of a stopped set, from the objects that its controller has left.
import { expect, it } from 'vitest';
import type { PodSpec } from '../../../../core/api/generated/types.ts';
import type { AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { setWithRunningSpec } from '../../../../core/api/ordinal/running-spec.ts';
import {
  controllerRevisions,
  persistentVolumeClaims,
  pods,
} from '../../../../core/api/resources.ts';
import { concernText } from '../../../../core/base/pure/warning.ts';
import { claimTemplate } from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { DEFAULT_OPTIONS } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { ordinalSetKind } from '../../../../statefulset/controller/set-kind.ts';
import {
  namespace,
  useController,
} from '../../../../statefulset/controller/testing/controller-test-kit.ts';
import { noteText } from '../../published.ts';
import { buildFacts } from '../facts.fixture.ts';
import { neededObjectKey } from '../facts.ts';
import { forecastSet } from '../forecast/forecast-set.ts';
import { explainSet } from './explain-set.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const kind = ordinalSetKind(gates);
const kit = useController(DEFAULT_OPTIONS, kind);

function templateOf(image: string, config = 'a') {
  const spec: PodSpec = {
    volumes: [{ name: 'config', configMap: { name: config } }],
    containers: [
      {
        name: 'c',
        image,
        volumeMounts: [
          { name: 'config', mountPath: '/config' },
          { name: 'data', mountPath: '/data' },
        ],
      },
    ],
  };
  return { metadata: { labels: { app: 'web' } }, spec };
}

const edit = (fields: Partial<AnySetSpec>) =>
  kit.change((set) => void Object.assign(set.spec!, fields));

async function running() {
  await kit.create({ template: templateOf('v1'), volumeClaimTemplates: [claimTemplate('data')] });
  await kit.ready('web-0', 'web-1', 'web-2');
}

const facts = () =>
  buildFacts({
    nowMs: kit.clock.now(),
    nodes: undefined,
    pods: kit.api.list(pods, namespace),
    claims: kit.api
      .list(persistentVolumeClaims, namespace)
      .map((claim) => ({ ...claim, status: { phase: 'Bound' } })),
    revisions: kit.api.list(controllerRevisions, namespace),
  });

const notesOfWhy = () => explainSet(kind.read(kit.set()), facts()).notes?.map(noteText).join('\n');

function forecastStart(exists = new Map<string, boolean>()) {
  const set = kind.read(kit.set());
  const wanted = { ...set, spec: { ...set.spec!, stopped: false } };
  return forecastSet({ live: setWithRunningSpec(set, facts()), wanted }, { ...facts(), exists });
}

const stepsOf = ({ rollout }: ReturnType<typeof forecastStart>) =>
  rollout.steps.map(({ pod, does }) => `${does} ${pod}`);
const STARTS = ['start web-0', 'start web-1', 'start web-2'];

it('warns of a missing PVC, but not of one that only a waiting edit needs', async () => {
  await running();
  await edit({
    stopped: true,
    replicas: 4,
    volumeClaimTemplates: ['data', 'logs'].map((name) => claimTemplate(name)),
  });
  expect([notesOfWhy()?.includes('is missing'), forecastStart().warnings]).toEqual([false, []]);
  await kit.client.resource(persistentVolumeClaims).delete({ namespace, name: 'data-web-1' });
  await kit.converge();
  const warning = 'PVC data-web-1 of the stopped OrdinalSet web is missing';
  expect(notesOfWhy()).toContain(warning);
  expect(forecastStart().warnings.map(concernText)).toEqual([expect.stringContaining(warning)]);
});

it('remembers a rollout that was broken before the stop, and expects it to fail again', async () => {
  await running();
  await edit({ template: templateOf('hangs') });
  await kit.phase('web-2', 'Running');
  kit.clock.advance(40_000);
  await edit({ stopped: true });
  expect(notesOfWhy()).toMatch(/a rollout was broken before the stop.* in web-2; if that template/);
  expect([stepsOf(forecastStart()), forecastStart().rollout.reachesEnd]).toEqual([STARTS, false]);

  await edit({ template: templateOf('v2') });
  expect(notesOfWhy()).toContain('the edit that waits replaces it');
  expect(forecastStart().rollout.reachesEnd).toBe(true);
});

it('OS-341: forecasts that one member tries the successor of a pruned ConfigMap first', async () => {
  await running();
  await edit({ stopped: true, template: templateOf('v1', 'b') });
  expect(notesOfWhy()).not.toContain('warning');
  const pruned = neededObjectKey({ kind: 'ConfigMap', namespace, name: 'a' });
  const forecast = forecastStart(new Map([[pruned, false]]));
  // OS-342: in an ordered set, that is the lowest pod that is held back.
  expect(stepsOf(forecast)).toEqual([...STARTS, 'restart web-0', 'restart web-1', 'restart web-2']);
  expect(forecast.rollout.steps[3]?.atMs).toBeGreaterThanOrEqual(29_000);
  expect(forecast.rollout.reachesEnd).toBe(true);
});
