import { expect, test } from 'vitest';
import type { ConfigMap } from '../../../core/api/generated/types.ts';
import { configMaps } from '../../../core/api/resources.ts';
import { fakeCluster } from '../testing/fake-cluster.ts';
import { answerAdmission, answerConversion, type AdmissionRequest } from './reviews.ts';
import { webhookFor, type WebhookOptions } from './webhook-for.ts';

const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
const creation: AdmissionRequest = { operation: 'CREATE', userInfo: {}, object, oldObject: null };

function review(options: WebhookOptions<ConfigMap>, request = creation) {
  const webhook = webhookFor(configMaps, options);
  return answerAdmission(request, {
    webhook,
    step: options.mutate ? 'mutate' : 'validate',
    client: fakeCluster().client,
  });
}

test("a mutating webhook's in-place change to the object is returned as a JSON patch", async () => {
  const { patch } = (await review({
    mutate: (map) => Object.assign(map, { data: { a: 'b' } }),
  })) as { patch: string };
  expect(JSON.parse(atob(patch))).toEqual([{ op: 'add', path: '/data', value: { a: 'b' } }]);
});

test('a deletion is validated on the stored object, with all reasons and warnings', async () => {
  const deletion = { ...creation, operation: 'DELETE', object: null, oldObject: object } as const;
  const answer = await review(
    {
      validate({ metadata }, { warn }) {
        warn('careful');
        return [`${metadata.name} is in use`, 'no'];
      },
    },
    deletion,
  );
  expect(answer).toEqual({
    allowed: false,
    warnings: ['careful'],
    status: { code: 403, message: 'a is in use; no' },
  });
});

test('a conversion request for an unknown kind gets a Failure response, and does not throw', () => {
  const request = { desiredAPIVersion: 'x/v2', objects: [{ ...object, spec: {} }] };
  expect(answerConversion(request, [])).toMatchObject({ result: { status: 'Failure' } });
});
