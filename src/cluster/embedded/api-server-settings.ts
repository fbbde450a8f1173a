// The settings that kube-apiserver's flags can change when Ordinal runs in its place.
import type { KeyedCertificate } from '../../core/pki/certificate-authority.ts';
import type { ApiHandler, UserInfo } from '../apiserver/api-request.ts';
import type { AuthorizationMode } from '../apiserver/authorization/authorizer.ts';

export interface ApiServerSettings {
  /**
   * The address of the secure port. The caller listens there, and passes the connections to
   * `Embedded.accept`.
   */
  readonly address: { readonly host: string; readonly port: number };
  /**
   * The certificate of the secure port. Pods are still served with the cluster's own certificate.
   */
  readonly serving: KeyedCertificate;
  /** Trusted for client certificates besides the cluster's CA; PEM. */
  readonly clientCa: string | undefined;
  readonly tokens: readonly (readonly [token: string, user: UserInfo])[];
  readonly allowsAnonymous: boolean;
  readonly authorizationModes: readonly AuthorizationMode[];
  /** Undefined fields keep their defaults. */
  readonly serviceAccounts: {
    readonly issuer: string | undefined;
    readonly key: string | undefined;
    readonly audiences: readonly string[] | undefined;
  };
  readonly clusterIpRange: string;
  /** Warnings to send with the first object that a client reads. */
  readonly warnings: readonly string[];
}

/**
 * Adds the warnings to the first response that carries an object, because envtest discards the API
 * server's output but logs response warnings. That response answers envtest's own request for the
 * namespace `default`, so no test sees the warnings.
 */
export function warnOnce(handler: ApiHandler, warnings: readonly string[] = []): ApiHandler {
  if (warnings.length === 0) return handler;
  const unsent = [...warnings];
  return async (request) => {
    const response = await handler(request);
    if (unsent.length === 0 || response.kind !== 'object') return response;
    return { ...response, warnings: [...response.warnings, ...unsent.splice(0)] };
  };
}
