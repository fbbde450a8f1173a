// The API server's rules for device classes.
import type { Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { isExtendedResourceName } from '../core/resource-validation.ts';
import type { DeviceClass, DeviceClassConfiguration, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, invalidValue, type FieldPath } from '../meta/field-errors.ts';
import { simpleKind } from '../simple-kind.ts';
import { checkList } from './check-list.ts';
import { LIST_MAX, validateConfiguration, validateSelectors } from './device-claim-validation.ts';

const SPEC = fieldPath('spec');

export const deviceClassRules = simpleKind<DeviceClass>({
  generation: true,
  check: validateClass,
  validateUpdate(deviceClass, old) {
    const { metadata } = deviceClass;
    return [
      ...validateMetadata(metadata, { namespaced: false, nameRule: subdomainName }),
      ...validateMetadataUpdate(metadata, old.metadata),
      ...validateClass(deviceClass),
    ];
  },
});

function validateClass({ spec }: DeviceClass): Causes {
  const { selectors, config, extendedResourceName: resource } = spec;
  const causes: StatusCause[] = [];
  addAll(causes, validateSelectors(selectors, SPEC.child('selectors')));
  const check = (own: DeviceClassConfiguration, path: FieldPath) =>
    validateConfiguration(own, path);
  addAll(causes, checkList(config, SPEC.child('config'), { max: LIST_MAX, check }));
  if (resource === undefined || isExtendedResourceName(resource)) return causes;
  const path = SPEC.child('extendedResourceName');
  causes.push(invalidValue(path, resource, 'must be a valid extended resource name'));
  return causes;
}
