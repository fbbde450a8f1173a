// The form of tables; their cells are proven in table.test.ts.
import { describe, expect, it } from 'vitest';
import { builtinResources } from '../../../core/api/resources.ts';
import { loadTables, parseIncludeObject } from './table.ts';

const definitionOf = (resource: string) =>
  builtinResources.find((definition) => definition.resource === resource)!;

describe('API-801: the table', () => {
  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'cm' }, data: {} };
  const request = {
    resource: definitionOf('configmaps'),
    subresource: '',
    version: 'v1',
    headers: true,
    nowMs: Date.UTC(2026, 0, 2),
    metadata: { resourceVersion: '3' },
  };

  it('has columns with the descriptions of their fields, and rows with object metadata', async () => {
    const table = (await loadTables())([configMap], { ...request, includeObject: 'Metadata' });
    expect(table).toMatchObject({
      kind: 'Table',
      apiVersion: 'meta.k8s.io/v1',
      metadata: { resourceVersion: '3' },
      columnDefinitions: [
        { name: 'Name', type: 'string', format: 'name', priority: 0 },
        { name: 'Data', type: 'string', format: '', priority: 0 },
        { name: 'Age', description: expect.stringMatching(/^CreationTimestamp is a timestamp/) },
      ],
      rows: [
        {
          cells: ['cm', 0, '<unknown>'],
          object: {
            kind: 'PartialObjectMetadata',
            apiVersion: 'meta.k8s.io/v1',
            metadata: { name: 'cm' },
          },
        },
      ],
    });
  });

  it('API-802: includeObject accepts Object and None, and refuses unknown values', async () => {
    const print = await loadTables();
    const options = { ...request, headers: false };
    expect(print([configMap], { ...options, includeObject: 'Object' })).toMatchObject({
      columnDefinitions: null,
      rows: [{ object: configMap }],
    });
    expect(print([configMap], { ...options, includeObject: 'None' })).toMatchObject({
      rows: [{ object: null }],
    });
    expect(() => parseIncludeObject('Other')).toThrow(
      "Unable to convert to Table as requested: includeObject: Invalid value: \"Other\": must be 'Metadata', 'Object', 'None', or empty",
    );
  });

  it('API-820: sorts FlowSchemas by matchingPrecedence', async () => {
    const schemas = [9, 1].map((matchingPrecedence) => ({
      ...configMap,
      metadata: { name: `p${matchingPrecedence}` },
      spec: { priorityLevelConfiguration: {}, matchingPrecedence },
    }));
    const options = { ...request, resource: definitionOf('flowschemas') };
    const table = (await loadTables())(schemas, { ...options, includeObject: 'Metadata' });
    const rows = ['p1', 'p9'].map((name) => ({ object: { metadata: { name } } }));
    expect(table).toMatchObject({ rows });
  });

  it('API-105: row metadata omits the annotation deprecated.daemonset.template.generation', async () => {
    const annotations = { 'deprecated.daemonset.template.generation': '1' };
    const daemonSet = { ...configMap, metadata: { name: 'd', annotations } };
    const table = (await loadTables())([daemonSet], { ...request, includeObject: 'Metadata' });
    expect(table).toHaveProperty('rows.0.object.metadata', { name: 'd' });
  });
});
