// The annotations of ingress-nginx, of which the built-in Ingress controller supports one.
import type { Ingress } from '../generated/types.ts';

const PREFIX = 'nginx.ingress.kubernetes.io/';
export const BACKEND_PROTOCOL = `${PREFIX}backend-protocol`;

/**
 * Reports the ingress-nginx annotations that we ignore. Users need to know, because some of these
 * annotations are meant to restrict access.
 */
export function ignoredAnnotations({ metadata }: Ingress): { reason: string; message: string }[] {
  const names = Object.keys(metadata.annotations ?? {}).filter(
    (name) => name.startsWith(PREFIX) && name !== BACKEND_PROTOCOL,
  );
  const message = `only ingress-nginx supports ${names.join(', ')}; use an HTTPRoute for rewrites and redirects`;
  return names.length > 0 ? [{ reason: 'AnnotationsIgnored', message }] : [];
}
