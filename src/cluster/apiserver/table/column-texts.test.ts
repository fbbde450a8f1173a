import { expect, test } from 'vitest';
import { zeroValuedFields } from '../../../core/api/meta/zero-object.ts';
import { builtinResources } from '../../../core/api/resources.ts';
import { loadTables } from './table.ts';

async function columnDescription(resource: string, column: string): Promise<string | undefined> {
  const print = await loadTables();
  const request = {
    resource: builtinResources.find((definition) => definition.resource === resource)!,
    subresource: '',
    version: 'v1' as const,
    includeObject: 'Metadata' as const,
    headers: true,
    nowMs: 0,
    metadata: {},
  };
  const { columnDefinitions } = print([], request) as {
    columnDefinitions: { name: string; description: string }[];
  };
  return columnDefinitions.find(({ name }) => name === column)?.description;
}

test('API-801: a column has the description of its field, also if the field is an object', async () => {
  expect(await columnDescription('deployments', 'Selector')).toMatch(
    /^Label selector for pods\. Existing/,
  );
});

test("API-801: a column's description omits the enum values that OpenAPI appends", async () => {
  expect(await columnDescription('services', 'Type')).toMatch(/services-service-types$/);
});

test('API-806: a bookmark of every kind can be printed, although its lists are null', async () => {
  const print = await loadTables();
  const common = { subresource: '', version: 'v1', headers: false, nowMs: 0, metadata: {} };
  const failing = builtinResources.filter((resource) => {
    const bookmark = {
      ...zeroValuedFields(resource.model),
      apiVersion: '',
      kind: '',
      metadata: {},
    };
    try {
      return !print([bookmark], { ...common, resource, includeObject: 'Metadata' });
    } catch {
      return true;
    }
  });
  expect(failing.map(({ kind }) => kind)).toEqual([]);
});
