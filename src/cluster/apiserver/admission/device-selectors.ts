// Compiles CEL device selectors when they are written, so that their author gets the errors.
import type {
  DeviceClass,
  DeviceSelector,
  ResourceClaim,
  ResourceClaimSpec,
  ResourceClaimTemplate,
  StatusCause,
} from '../../../core/api/generated/types.ts';
import {
  fieldPath,
  forbidden,
  invalidValue,
  type FieldPath,
} from '../../../core/api/meta/field-errors.ts';
import { invalid } from '../../../core/api/meta/status-error.ts';
import { selectorFault } from '../../../core/api/resource/compile-selector.ts';
import { asRequestFor, type AdmissionRequest } from './admission-request.ts';
import { whenExpressionsLoad } from './expressions.ts';
import { thenMaybeAsync } from './maybe-async.ts';

interface Placed {
  readonly path: FieldPath;
  readonly text: string;
}

/**
 * Throws 422 for selectors that can't be compiled. Returns a promise only if CEL has to be loaded.
 */
export function checkDeviceSelectors(request: AdmissionRequest): void | Promise<void> {
  const { object, target } = request;
  if (target.resource.group !== 'resource.k8s.io') return undefined;
  const placed = selectorsOf(request);
  if (placed.length === 0) return undefined;
  return thenMaybeAsync(whenExpressionsLoad(), () => {
    const causes = placed.flatMap(causeOf);
    if (causes.length > 0) throw invalid(target.resource, object.metadata.name ?? '', causes);
  });
}

function causeOf({ path, text }: Placed): StatusCause[] {
  const fault = selectorFault(text);
  if (fault === undefined) return [];
  if (fault === 'too complex') return [forbidden(path, 'too complex, exceeds cost limit')];
  return [invalidValue(path, text, fault.error)];
}

/**
 * The CEL selectors to compile for this request. Those of ResourceClaims and their templates are
 * immutable, so they are checked only at creation.
 */
function selectorsOf(request: AdmissionRequest): Placed[] {
  const spec = fieldPath('spec');
  const deviceClass = asRequestFor<DeviceClass>(request, 'deviceclasses', 'create', 'update');
  if (deviceClass) return placedIn(deviceClass.object.spec.selectors, spec);
  const claim = asRequestFor<ResourceClaim>(request, 'resourceclaims', 'create');
  if (claim) return requestSelectors(claim.object.spec, spec);
  const template = asRequestFor<ResourceClaimTemplate>(request, 'resourceclaimtemplates', 'create');
  return template ? requestSelectors(template.object.spec.spec, spec.child('spec')) : [];
}

function requestSelectors({ devices }: ResourceClaimSpec, path: FieldPath): Placed[] {
  return (devices?.requests ?? []).flatMap(({ exactly, firstAvailable = [] }, index) => {
    const own = path.child('devices', 'requests').index(index);
    return [
      ...placedIn(exactly?.selectors, own.child('exactly')),
      ...firstAvailable.flatMap(({ selectors }, at) =>
        placedIn(selectors, own.child('firstAvailable').index(at)),
      ),
    ];
  });
}

function placedIn(selectors: readonly DeviceSelector[] | undefined, path: FieldPath): Placed[] {
  return (selectors ?? []).flatMap(({ cel }, index) =>
    cel
      ? [
          {
            path: path.child('selectors').index(index).child('cel', 'expression'),
            text: cel.expression,
          },
        ]
      : [],
  );
}
