// What clients of StatefulSets see of the server: generations, blind writes, the scale.
import { beforeEach, describe, expect, it } from 'vitest';
import type { Scale, StatefulSet, Status } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { statefulSets } from '../../../core/api/resources.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';

const SETS = '/apis/apps/v1/namespaces/default/statefulsets';
let api: TestApi;

/** The `f:spec` part of fieldsV1. */
type FieldsOfSpec = Record<string, object | undefined>;

beforeEach(async () => {
  api = await createTestApi();
  return () => api.store.stop();
});

const manifest = (spec: object = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'web' },
  spec: {
    replicas: 3,
    serviceName: 'web',
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'c', image: 'reg.example/app:1' }] },
    },
    ...spec,
  },
});

const create = (spec?: object) => api.ok<StatefulSet>(`POST ${SETS}`, manifest(spec));

describe('updates', () => {
  it('SS-706: do not change the status, and raise the generation only if the spec changes', async () => {
    await create();
    const status = { replicas: 2, observedGeneration: 1 };
    await api.ok(`PATCH ${SETS}/web/status`, { status });
    const relabelled = await api.ok<StatefulSet>(`PATCH ${SETS}/web`, {
      metadata: { labels: { tier: 'db' } },
      status: { replicas: 9 },
    });
    expect(relabelled.status).toMatchObject(status);
    expect(relabelled.metadata.generation).toBe(1);
    const scaled = await api.ok<StatefulSet>(`PATCH ${SETS}/web`, { spec: { replicas: 4 } });
    expect(scaled.metadata.generation).toBe(2);
    expect(scaled.status).toMatchObject(status);
  });

  it('SS-732, SS-741: a PUT of the same manifest without a resourceVersion changes nothing', async () => {
    const created = await create();
    expect(await api.ok(`PUT ${SETS}/web`, manifest())).toEqual(created);
  });

  it('SS-741: a PUT without a resourceVersion overwrites, and a PUT with a stale one is 409', async () => {
    const created = await create();
    await api.ok(`PUT ${SETS}/web`, manifest({ replicas: 5 }));
    const last = await api.ok<StatefulSet>(`PUT ${SETS}/web`, manifest({ replicas: 6 }));
    expect(last.spec?.replicas).toBe(6);
    expect(await api.fails(`PUT ${SETS}/web`, created)).toMatchObject({
      code: 409,
      reason: 'Conflict',
    });
  });

  it('SS-741: a PUT of a missing StatefulSet is 404 and does not create it', async () => {
    expect(await api.fails(`PUT ${SETS}/web`, manifest())).toMatchObject({
      code: 404,
      reason: 'NotFound',
      message: 'statefulsets.apps "web" not found',
    });
    expect(await api.fails(`GET ${SETS}/web`)).toMatchObject({ code: 404 });
  });

  it.each([
    [
      '1.36',
      [
        {
          reason: 'FieldValueForbidden',
          field: 'spec',
          message:
            "Forbidden: updates to statefulset spec for fields other than 'replicas', " +
            "'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', " +
            "'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
        },
      ],
    ],
    [
      '1.37',
      Object.entries({ serviceName: 'other', podManagementPolicy: 'Parallel' }).map(
        ([field, value]) => ({
          reason: 'FieldValueInvalid',
          field: `spec.${field}`,
          message: `Invalid value: "${value}": field is immutable`,
        }),
      ),
    ],
  ] as const)(
    'SS-735: version %s refuses a change of immutable fields with its own message',
    async (emulatedVersion, causes) => {
      await api.store.stop();
      api = await createTestApi({ emulatedVersion });
      await create();
      const body = manifest({ serviceName: 'other', podManagementPolicy: 'Parallel' });
      const refused = await api.fails(`PUT ${SETS}/web`, body);
      expect(refused.code).toBe(422);
      expect(refused.details?.causes).toEqual(causes);
    },
  );
});

describe('the scale', () => {
  /** `manager subresource` of those who own spec.replicas. */
  const ownersOf = ({ metadata }: KubernetesObject) =>
    (metadata.managedFields ?? [])
      .filter(({ fieldsV1 }) => 'f:replicas' in ((fieldsV1 as FieldsOfSpec)['f:spec'] ?? {}))
      .map(({ manager, subresource, apiVersion }) =>
        [manager, subresource, apiVersion].filter((part) => part !== undefined).join(' '),
      );
  const apply = (replicas: number) =>
    api.call<KubernetesObject & Status>(`PATCH ${SETS}/web?fieldManager=deployer`, {
      body: manifest({ replicas }),
      contentType: 'application/apply-patch+yaml',
    });

  it("SS-743: shares the field managers of the StatefulSet's spec.replicas", async () => {
    expect(ownersOf((await apply(3)).body)).toEqual(['deployer apps/v1']);
    const scale = await api.ok<Scale>(`GET ${SETS}/web/scale`);
    const wanted = { ...scale, spec: { replicas: 5 } };
    await api.ok(`PUT ${SETS}/web/scale?fieldManager=scaler`, wanted);
    expect(ownersOf(await api.ok(`GET ${SETS}/web`))).toEqual(['scaler scale apps/v1']);
    const conflict = await apply(3);
    expect(conflict.code).toBe(409);
    expect(conflict.body.details?.causes).toMatchObject([
      { reason: 'FieldManagerConflict', field: '.spec.replicas' },
    ]);
    expect(ownersOf((await apply(5)).body).toSorted()).toEqual([
      'deployer apps/v1',
      'scaler scale apps/v1',
    ]);
  });
});

it('SS-744: StatefulSets have the short name sts and the category all', () => {
  expect(statefulSets).toMatchObject({ shortNames: ['sts'], categories: ['all'] });
});
