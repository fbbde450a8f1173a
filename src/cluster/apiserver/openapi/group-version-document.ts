// The OpenAPI v3 document of one group version, derived from the table of resources (API-232).
import { isCustom, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { ServedVersion } from '../discovery/group-versions.ts';
import { loadTypeDocs, type TypeDocs } from '../type-docs.ts';
import { customSchema, customSchemaName, selectableFieldsSchema } from './custom-schemas.ts';
import { customListSchema, listSchema } from './list-schema.ts';
import type { Schema } from './named-schemas.ts';
import {
  listKindOf,
  listSchemaName,
  objectSchemaName,
  resourcePaths,
  subresourceModels,
} from './resource-paths.ts';
import { typeSchemas } from './schemas.ts';

/** The parts of a document that others build on. */
export interface GroupVersionDocument {
  readonly openapi: string;
  readonly info: object;
  readonly paths: Readonly<Record<string, Schema>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** The document of a group version, with the schemas of its kinds. */
export async function groupVersionDocument(served: ServedVersion): Promise<GroupVersionDocument> {
  const docs = await loadTypeDocs();
  const { resources, version } = served;
  return {
    openapi: '3.0.0',
    info: { title: 'Kubernetes', version },
    paths: Object.assign({}, ...resources.map(resourcePaths)) as Record<string, Schema>,
    components: {
      schemas: {
        ...typeSchemas(modelsOf(resources), docs),
        ...Object.fromEntries(
          resources
            .filter(isCustom)
            .map((resource) => [customSchemaName(resource), customSchema(resource, docs)]),
        ),
        ...listSchemas(resources, docs),
      },
    },
  };
}

/** The model types that a document refers to. */
function modelsOf(resources: readonly ResourceDefinition[]): string[] {
  return [
    ...resources.map((resource) => (isCustom(resource) ? 'ObjectMeta' : resource.model)),
    ...resources.flatMap(subresourceModels),
    'ListMeta',
    'DeleteOptions',
    'Status',
  ];
}

/** The schemas of the lists that are served. */
function listSchemas(
  resources: readonly ResourceDefinition[],
  docs: TypeDocs,
): Record<string, Schema> {
  const listed = resources.filter(({ verbs }) => verbs.includes('list'));
  return Object.fromEntries(
    listed.map((resource) => {
      const { group, version, kind, model } = resource;
      const item = objectSchemaName(resource);
      const list = { group, version, kind, listKind: listKindOf(resource), item };
      const schema = isCustom(resource)
        ? {
            ...customListSchema(list, resource.resource, docs),
            ...selectableFieldsSchema(resource),
          }
        : listSchema(list, model, docs);
      return [listSchemaName(resource), schema];
    }),
  );
}
