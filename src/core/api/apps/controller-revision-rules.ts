// The rules of ControllerRevisions: data is given once and never changes.
import { immutable, nonNegative, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { defineKind } from '../define-kind.ts';
import type { ControllerRevision, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, required } from '../meta/field-errors.ts';
import { isJsonObject } from '../meta/object.ts';

export const controllerRevisionRules = defineKind<ControllerRevision>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  validate(revision) {
    const causes: StatusCause[] = [];
    addAll(causes, validateRevision(revision));
    const data: unknown = revision.data;
    const path = fieldPath('data');
    if (data === undefined || data === null) causes.push(required(path, 'data is mandatory'));
    else if (!isJsonObject(data)) causes.push(required(path, 'data must be a valid JSON object'));
    return causes;
  },
  validateUpdate(revision, old) {
    return [
      ...validateMetadataUpdate(revision.metadata, old.metadata),
      ...validateRevision(revision),
      ...immutable(revision.data, old.data, fieldPath('data')),
    ];
  },
});

function validateRevision({ metadata, revision }: ControllerRevision): Causes {
  return [
    ...validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }),
    ...nonNegative(revision, fieldPath('revision')),
  ];
}
