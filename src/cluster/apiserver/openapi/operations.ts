// The operations of OpenAPI v3 paths. Their IDs are upstream's, because client generators derive
// method names from them.
import { isCustom, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { schemaReference, type Schema } from './named-schemas.ts';
import {
  deleteCollectionParameters,
  deleteParameters,
  listParameters,
  patchParameters,
  writeParameters,
} from './parameters.ts';
import { schemaName, type GroupVersionKind } from './schema-names.ts';

export type OperationAction =
  | 'get'
  | 'list'
  | 'post'
  | 'put'
  | 'patch'
  | 'delete'
  | 'deletecollection';

/** What an operation is about. */
export interface OperationTarget {
  readonly resource: ResourceDefinition;
  /** Absent: the object itself. */
  readonly subresource?: string;
  /** The kind of bodies and answers. */
  readonly kind: GroupVersionKind;
  readonly schema: Schema;
  /** True for the path that lists a namespaced resource across all namespaces. */
  readonly isForAllNamespaces?: boolean;
}

/** For each action: the prefix of its operation ID, its response codes and its parameters. */
const ACTIONS: Readonly<
  Record<OperationAction, { verb: string; codes: readonly number[]; parameters: readonly Schema[] }>
> = {
  get: { verb: 'read', codes: [200], parameters: [] },
  list: { verb: 'list', codes: [200], parameters: listParameters },
  post: { verb: 'create', codes: [200, 201, 202], parameters: writeParameters },
  put: { verb: 'replace', codes: [200, 201], parameters: writeParameters },
  patch: { verb: 'patch', codes: [200, 201], parameters: patchParameters },
  delete: { verb: 'delete', codes: [200, 202], parameters: deleteParameters },
  deletecollection: {
    verb: 'delete',
    codes: [200],
    parameters: deleteCollectionParameters,
  },
};

const DESCRIPTIONS: Readonly<Record<number, string>> = {
  200: 'OK',
  201: 'Created',
  202: 'Accepted',
};

const JSON_TYPES = ['application/json', 'application/yaml'];
const PATCH_TYPES = [
  'application/apply-patch+yaml',
  'application/json-patch+json',
  'application/merge-patch+json',
];
/**
 * The strategic merge patch type. If an operation lists it, clients send such patches, which need
 * merge keys (API-234).
 */
const STRATEGIC = 'application/strategic-merge-patch+json';

const capital = (word: string) => word.charAt(0).toUpperCase() + word.slice(1);

/**
 * The group's part of an operation ID, such as `Apps`, `RbacAuthorization` or `StableExampleCom`.
 */
const groupName = (group: string) =>
  (group === '' ? 'core' : group.replace(/\.k8s\.io$/, '')).split(/[.-]/).map(capital).join('');

const withArticle = (kind: string) => {
  if (kind.endsWith('s')) return kind;
  return `${/^[AEIOU]/.test(kind) ? 'an' : 'a'} ${kind}`;
};

function description(action: OperationAction, { resource, subresource }: OperationTarget): string {
  const { kind, verbs } = resource;
  const what = subresource ?? 'the';
  switch (action) {
    case 'get':
      return `read ${what}${subresource ? ' of the' : ''} specified ${kind}`;
    case 'put':
      return `replace ${what}${subresource ? ' of the' : ''} specified ${kind}`;
    case 'patch':
      return `partially update ${what}${subresource ? ' of the' : ''} specified ${kind}`;
    case 'post':
      return `create ${subresource ? `${subresource} of ` : ''}${withArticle(kind)}`;
    case 'delete':
      return `delete ${withArticle(kind)}`;
    case 'deletecollection':
      return `delete collection of ${kind}`;
    case 'list':
      return `list ${verbs.includes('watch') ? 'or watch ' : ''}objects of kind ${kind}`;
  }
}

/** The resource's part of an operation ID, such as `NamespacedPodStatus`. */
function subjectName({ resource, subresource = '', isForAllNamespaces }: OperationTarget): string {
  const isNamespaced = resource.namespaced && !isForAllNamespaces;
  const name = `${isNamespaced ? 'Namespaced' : ''}${resource.kind}${capital(subresource)}`;
  return isForAllNamespaces ? `${name}ForAllNamespaces` : name;
}

const content = (types: readonly string[], schema: Schema): Schema =>
  Object.fromEntries(types.map((type) => [type, { schema }]));

function requestBody(action: OperationAction, { resource, schema }: OperationTarget): Schema {
  switch (action) {
    case 'post':
    case 'put':
      return { requestBody: { content: content(JSON_TYPES, schema), required: true } };
    case 'patch': {
      const types = isCustom(resource) ? PATCH_TYPES : [...PATCH_TYPES, STRATEGIC];
      return { requestBody: { content: content(types, { type: 'object' }), required: true } };
    }
    case 'delete':
    case 'deletecollection': {
      const options = schemaReference(schemaName('DeleteOptions'));
      return { requestBody: { content: content(JSON_TYPES, options) } };
    }
    case 'get':
    case 'list':
      return {};
  }
}

function common({ resource, kind }: OperationTarget, action: string): Schema {
  const group = groupName(resource.group);
  return {
    tags: [`${group.charAt(0).toLowerCase()}${group.slice(1)}_${resource.version}`],
    'x-kubernetes-action': action,
    'x-kubernetes-group-version-kind': kind,
  };
}

const versionName = ({ group, version }: ResourceDefinition) => groupName(group) + capital(version);

/** The OpenAPI operation for one method of a path. */
export function openApiOperation(action: OperationAction, subject: OperationTarget): Schema {
  const { verb, codes, parameters } = ACTIONS[action];
  const collection = action === 'deletecollection' ? 'Collection' : '';
  const answer = content(JSON_TYPES, subject.schema);
  return {
    ...common(subject, action),
    description: description(action, subject),
    operationId: verb + versionName(subject.resource) + collection + subjectName(subject),
    ...(parameters.length > 0 ? { parameters } : {}),
    ...requestBody(action, subject),
    responses: {
      ...Object.fromEntries(
        codes.map((code) => [code, { description: DESCRIPTIONS[code], content: answer }]),
      ),
      401: { description: 'Unauthorized' },
    },
  };
}

/** A connect operation, such as exec or proxy. */
export function connectOperation(method: string, subject: OperationTarget): Schema {
  const id = `connect${versionName(subject.resource)}${capital(method)}${subjectName(subject)}`;
  return {
    ...common(subject, 'connect'),
    description: `connect ${method.toUpperCase()} requests to ${subject.subresource} of ${subject.resource.kind}`,
    operationId: id,
    responses: {
      200: { description: 'OK', content: content(['*/*'], { type: 'string' }) },
      401: { description: 'Unauthorized' },
    },
  };
}
