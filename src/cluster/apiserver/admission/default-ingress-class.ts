// An ingress that names no class gets the default one.
import type { Ingress } from '../../../core/api/generated/types.ts';
import { ingressClasses } from '../../../core/api/other-resources.ts';
import { asRequestFor, type AdmissionRequest } from './admission-request.ts';
import { defaultClass } from './default-class.ts';

const IS_DEFAULT = 'ingressclass.kubernetes.io/is-default-class';
const OLD_CLASS_ANNOTATION = 'kubernetes.io/ingress.class';

/** Fills spec.ingressClassName of a new ingress. */
export function defaultIngressClass(request: AdmissionRequest): void {
  const ingress = asRequestFor<Ingress>(request, 'ingresses', 'create')?.object;
  if (!ingress || ingress.spec?.ingressClassName !== undefined) return;
  if (ingress.metadata.annotations?.[OLD_CLASS_ANNOTATION] !== undefined) return;
  const name = defaultClass(request.context.store, ingressClasses, [IS_DEFAULT]);
  if (name !== undefined) ingress.spec = { ...ingress.spec, ingressClassName: name };
}
