// The OpenAPI v3 paths of a resource (API-232). The deprecated `watch/` paths are served, but not
// listed.
import {
  isCustom,
  resourcePath,
  type ResourceDefinition,
} from '../../../core/api/resource-definition.ts';
import { subresourceDefinition } from '../discovery/subresources.ts';
import { customSchemaName } from './custom-schemas.ts';
import { schemaReference, type Schema } from './named-schemas.ts';
import {
  connectOperation,
  openApiOperation,
  type OperationAction,
  type OperationTarget,
} from './operations.ts';
import {
  nameParameter,
  namespaceParameter,
  prettyParameter,
  subresourceParameters,
} from './parameters.ts';
import { schemaName } from './schema-names.ts';

/** The name of the schema of a resource's objects. */
export const objectSchemaName = (resource: ResourceDefinition): string =>
  isCustom(resource) ? customSchemaName(resource) : schemaName(resource.model);

/** The kind of lists of a resource's objects. */
export const listKindOf = ({ kind, custom }: ResourceDefinition): string =>
  custom?.listKind ?? `${kind}List`;

/** The name of the schema of a resource's lists. */
export function listSchemaName(resource: ResourceDefinition): string {
  const name = objectSchemaName(resource);
  return name.slice(0, name.length - resource.kind.length) + listKindOf(resource);
}

/** The request body types of subresources that do not take the parent object as their body. */
const SUBRESOURCE_MODELS = new Set(['Binding', 'Eviction', 'Scale', 'TokenRequest']);

/** The body types of a resource's subresources. */
export function subresourceModels({ subresources, kind }: ResourceDefinition): string[] {
  return subresources
    .map((name) => subresourceDefinition(name, kind).kind ?? '')
    .filter((model) => SUBRESOURCE_MODELS.has(model));
}

function subjectOf(resource: ResourceDefinition): OperationTarget {
  const { group, version, kind } = resource;
  const schema = schemaReference(objectSchemaName(resource));
  return { resource, kind: { group, version, kind }, schema };
}

function pathParameters(resource: ResourceDefinition, further: readonly Schema[]): Schema {
  return {
    parameters: [...further, ...(resource.namespaced ? [namespaceParameter] : []), prettyParameter],
  };
}

/** The methods for the verbs that a resource has. */
function operations(
  subject: OperationTarget,
  verbs: readonly string[],
  methods: readonly (readonly [method: string, verb: string, action: OperationAction])[],
): Schema {
  return Object.fromEntries(
    methods
      .filter(([, verb]) => verbs.includes(verb))
      .map(([method, , action]) => [method, openApiOperation(action, subject)]),
  );
}

function listOperation(resource: ResourceDefinition, isForAllNamespaces = false): Schema {
  const schema = schemaReference(listSchemaName(resource));
  return openApiOperation('list', { ...subjectOf(resource), schema, isForAllNamespaces });
}

const status = schemaReference(schemaName('Status'));

function collectionPath(resource: ResourceDefinition): Schema {
  const { verbs } = resource;
  const subject = subjectOf(resource);
  return {
    ...pathParameters(resource, []),
    ...(verbs.includes('list') ? { get: listOperation(resource) } : {}),
    ...operations(subject, verbs, [['post', 'create', 'post']]),
    ...operations({ ...subject, schema: status }, verbs, [
      ['delete', 'deletecollection', 'deletecollection'],
    ]),
  };
}

function objectPath(resource: ResourceDefinition): Schema {
  const { kind, verbs } = resource;
  const subject = subjectOf(resource);
  return {
    ...pathParameters(resource, [nameParameter(kind)]),
    ...operations(subject, verbs, [
      ['get', 'get', 'get'],
      ['put', 'update', 'put'],
      ['patch', 'patch', 'patch'],
    ]),
    ...operations({ ...subject, schema: status }, verbs, [['delete', 'delete', 'delete']]),
  };
}

const PROXIED = ['get', 'put', 'post', 'delete', 'options', 'head', 'patch'];

function subresourcePath(resource: ResourceDefinition, name: string): Schema {
  const definition = subresourceDefinition(name, resource.kind);
  const { kind: own, verbs } = definition;
  const object = subjectOf(resource);
  const ownSchema = name === 'log' ? { type: 'string' } : object.schema;
  const subject: OperationTarget =
    own === undefined
      ? { ...object, subresource: name, schema: ownSchema }
      : {
          resource,
          subresource: name,
          kind: { ...(definition.groupVersion ?? object.kind), kind: own },
          schema: schemaReference(schemaName(own)),
        };
  const named = nameParameter(subject.kind.kind);
  const parameters = pathParameters(resource, [named, ...(subresourceParameters[name] ?? [])]);
  // If the subresource's kind is not a request body type, it describes the query options of a
  // connect operation.
  if (own !== undefined && !SUBRESOURCE_MODELS.has(own)) {
    const methods = name === 'proxy' ? PROXIED : ['get', 'post'];
    const connections = methods.map((method) => [method, connectOperation(method, subject)]);
    return { ...parameters, ...(Object.fromEntries(connections) as Schema) };
  }
  return {
    ...parameters,
    ...operations(subject, verbs, [
      ['get', 'get', 'get'],
      ['put', 'update', 'put'],
      ['post', 'create', 'post'],
      ['patch', 'patch', 'patch'],
    ]),
  };
}

/** All paths of a resource: of its collections, of an object, and of that object's subresources. */
export function resourcePaths(resource: ResourceDefinition): Record<string, Schema> {
  const { verbs, namespaced } = resource;
  const collection = decodeURIComponent(resourcePath(resource, { namespace: '{namespace}' }));
  const paths: Record<string, Schema> = { [collection]: collectionPath(resource) };
  if (namespaced && verbs.includes('list')) {
    paths[resourcePath(resource, {})] = {
      parameters: [prettyParameter],
      get: listOperation(resource, true),
    };
  }
  // Resources that are never stored, such as reviews, have no path for a single object.
  if (!verbs.includes('get')) return paths;
  paths[`${collection}/{name}`] = objectPath(resource);
  for (const name of resource.subresources) {
    paths[`${collection}/{name}/${name}`] = subresourcePath(resource, name);
  }
  return paths;
}
