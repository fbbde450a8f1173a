// Stores our bundled objects as a POST would, but without validation, which tests have done and
// which would slow down the start.
import { desiredCrdStatus } from '../../../core/api/apiextensions/definition-status.ts';
import type { CustomResourceDefinition } from '../../../core/api/generated/types.ts';
import type { RuleContext } from '../../../core/api/kind-rules.ts';
import { managedFieldsAfterUpdate } from '../../../core/api/meta/apply/field-manager.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { customResourceDefinitions } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { assertDefined } from '../../../core/base/pure/assert.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Store } from '../../storage/store.ts';
import { fieldManagement, setManagedFields } from '../handlers/field-tracking.ts';
import { ensureStored, type EnsureOptions } from '../registry/ensure-stored.ts';
import { getObject, listObjects } from '../registry/object-store.ts';
import { rulesFor } from '../served-kinds.ts';

export interface BundledObjectOptions extends EnsureOptions {
  readonly featureGates: RuleContext['featureGates'];
  readonly emulatedVersion: RuleContext['emulatedVersion'];
  /** The field manager, unless the object has managedFields. */
  readonly manager: string;
}

/** Creates the object, unless one of that name already exists. The kind must be built in. */
export async function createBundledObject<T extends KubernetesObject>(
  options: BundledObjectOptions,
  resource: ResourceDefinition<T>,
  known: T,
): Promise<void> {
  const { store, clock, featureGates, emulatedVersion, manager } = options;
  const { name = '', namespace = '' } = known.metadata;
  if (getObject(store, { resource, name, namespace })) return;
  const now = formatTime(clock.now());
  const rules = assertDefined(rulesFor(resource), 'rules of a built-in kind');
  const object = structuredClone(known);
  rules.applyDefaults(object, { featureGates, emulatedVersion, now });
  if (!known.metadata.managedFields) {
    const management = fieldManagement(options, { resource, info: { subresource: '' }, rules });
    setManagedFields(
      object,
      managedFieldsAfterUpdate(management, { live: undefined, object, manager }),
    );
  }
  rules.prepareForCreate(object, { featureGates, emulatedVersion, now });
  if (isDefinition(object)) object.status = desiredCrdStatus(object, definitionsIn(store), now);
  await ensureStored(options, { resource, object, improve: () => undefined });
}

/** A CRD needs a status before it is served. */
function isDefinition(object: KubernetesObject): object is CustomResourceDefinition {
  return object.kind === 'CustomResourceDefinition';
}

const definitionsIn = (store: Store) => listObjects(store, customResourceDefinitions, '');
