// Which objects of a collection a request asks for: label and field selectors, namespace, name.
import {
  checkFieldSelector,
  matchesFields,
  parseFieldSelector,
  requiredFieldValue,
  type FieldSelector,
} from '../../../core/api/meta/field-selector.ts';
import { matches, parseLabelSelector, selectsEverything } from '../../../core/api/meta/labels.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { badRequest } from '../../../core/api/meta/status-error.ts';
import { isCustom } from '../../../core/api/resource-definition.ts';
import { collectionPrefix, objectKey } from '../registry/object-keys.ts';
import type { ResourceRequest } from './handler-context.ts';
import type { ListOptions } from './list-options.ts';

export interface ParsedListSelection {
  /** The key prefix in the store. */
  readonly prefix: string;
  /** True when every object under the prefix is selected. */
  readonly all: boolean;
  /** True when the prefix is the key of one object. */
  readonly single: boolean;
  readonly selects: (object: KubernetesObject) => boolean;
}

/** Throws 400 for selectors that don't parse or name unsupported fields (API-517, API-518). */
export function parseSelection(target: ResourceRequest, options: ListOptions): ParsedListSelection {
  const { resource, rules, info } = target;
  const labels = parseLabelSelector(options.labelSelector);
  const fields = parseFieldSelector(options.fieldSelector);
  const special = Object.keys(rules.fieldSelectors);
  const extra = special.length > 0 || isCustom(resource) ? special : undefined;
  const kind = isCustom(resource) ? '' : resource.kind;
  checkFieldSelector(fields, { extra, namespaced: resource.namespaced, kind });
  if (info.name !== '') requireName(fields, info.name);
  // The deprecated `watch/` path may name a single object (API-521).
  const name = info.name || (requiredFieldValue(fields, 'metadata.name') ?? '');
  const narrowed = name !== '' && isOneNamespace(target);
  return {
    prefix: narrowed
      ? objectKey(resource, { namespace: info.namespace, name })
      : collectionPrefix(resource, info.namespace),
    single: narrowed,
    all: info.name === '' && selectsEverything(labels) && fields.length === 0,
    selects: (object) =>
      (info.name === '' || nameOf(object) === info.name) &&
      matches(labels, object.metadata.labels) &&
      matchesFields(fields, (field) => fieldOf(target, object, field)),
  };
}

/** A watch with a name in its path may only select that name. Throws 400. */
function requireName(fields: FieldSelector, name: string): void {
  if (fields.length === 0 || requiredFieldValue(fields, 'metadata.name') === name) return;
  throw badRequest("fieldSelector metadata.name doesn't match requested name");
}

function isOneNamespace({ resource, info }: ResourceRequest): boolean {
  return !resource.namespaced || info.namespace !== '';
}

function fieldOf({ rules }: ResourceRequest, object: KubernetesObject, field: string): string {
  if (field === 'metadata.name') return nameOf(object);
  if (field === 'metadata.namespace') return namespaceOf(object);
  return rules.fieldSelectors[field]?.(object) ?? '';
}
