// The field with which users choose the certificates of a database, and the names in them.
import { field, type ReadOf } from '../../../core/api/custom/field.ts';

/**
 * The default overlap period of a CA change. It allows for the minute or so that a kubelet takes to
 * update a mounted ConfigMap.
 */
export const DEFAULT_OVERLAP_SECONDS = 120;

/** The schema of the TLS settings, to include in the spec of a custom kind. */
export const tlsField = field.object(
  {
    secretName: field.string({
      optional: true,
      pattern: '^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$',
      maxLength: 253,
      description:
        "A Secret with tls.crt, tls.key and ca.crt. Without it, the operator's own CA issues the certificate.",
    }),
    caOverlapSeconds: field.integer({
      default: DEFAULT_OVERLAP_SECONDS,
      minimum: 0,
      description:
        'How long a new CA is published and trusted before the members use its certificate.',
    }),
  },
  {
    optional: true,
    description: 'The certificates for TLS. Clients get the CA from the ConfigMap NAME-ca.',
  },
);

export type TlsSpec = ReadOf<typeof tlsField>;

export interface ServiceNames {
  readonly service: string;
  readonly namespace: string;
  readonly clusterDomain: string;
  /**
   * The pods of a headless Service. Each is named in the certificate, because TLS libraries reject
   * the wildcard `*.SERVICE`.
   */
  readonly pods?: readonly string[];
}

/** All DNS forms of a Service and of its pods, beginning with the short name of the Service. */
export function dnsNames({ service, namespace, clusterDomain, pods }: ServiceNames): string[] {
  const qualified = ['', '.svc', `.svc.${clusterDomain}`].map(
    (end) => `${service}.${namespace}${end}`,
  );
  const ofPods = pods
    ? [...qualified.map((name) => `*.${name}`), ...pods.map((pod) => `${pod}.${service}`)]
    : [];
  return [service, ...qualified, ...ofPods];
}
