// For any object of any kind, the server responds with an object or a Status and never crashes.
import fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import { arbitraryObjectOf } from '../../../core/api/any-object.fixture.ts';
import type { Status } from '../../../core/api/generated/types.ts';
import { resourcePath } from '../../../core/api/resource-definition.ts';
import { builtinResources } from '../../../core/api/resources.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';

const RUNS = 150;

describe('any object of any kind', () => {
  let api: TestApi;
  beforeAll(async () => {
    api = await createTestApi();
  });

  const creatable = builtinResources.filter(({ verbs }) => verbs.includes('create'));
  test.each(creatable.map((resource) => [resource.kind, resource] as const))(
    'never causes an unexpected server error on create: %s',
    async (_, resource) => {
      const path = resourcePath(resource, { namespace: 'default' });
      const property = fc.asyncProperty(arbitraryObjectOf(resource.model), async (value) => {
        const body = { ...(value as object), apiVersion: '', kind: '', metadata: { name: 'any' } };
        const reply = await api.call<Status>(`POST ${path}?dryRun=All`, { body });
        // Upstream answers 500 to a binding to something else than a node.
        const codes = [200, 201, 400, 403, 404, 409, 422];
        if (resource.kind === 'Binding') codes.push(500);
        expect(codes).toContain(reply.code);
        if (reply.code > 201) expect(reply.body.kind).toBe('Status');
      });
      await fc.assert(property, { numRuns: RUNS });
    },
  );
});
