// The CAs that the API server trusts when it connects to webhooks and other API servers: those in
// their configuration, or else those of Node.js and of the machine's administrator.
import type { ConnectionOptions, SecureContext } from 'node:tls';
import { tls } from '../../../core/base/late-builtins.ts';

/** Returns the PEM of CAs in addition to those of Node.js. Called when they are needed. */
export type ExtraCaSource = () => string;

/** Returns the TLS options for connecting to a server with the given CA bundle (PEM, or empty). */
export type TlsOptionsForCaBundle = (bundle: string) => ConnectionOptions;

/** `identity` is the client certificate. */
export function createTlsOptionsForCaBundle(
  more: ExtraCaSource | undefined,
  identity: { readonly cert?: string; readonly key?: string } = {},
): TlsOptionsForCaBundle {
  let context: SecureContext | undefined;
  return (bundle) => {
    // As in Go, any certificate of the bundle is a trust anchor, even the server's own (envtest).
    if (bundle !== '') return { ...identity, ca: bundle, allowPartialTrustChain: true };
    if (!more) return identity;
    const { createSecureContext, rootCertificates } = tls();
    // The context is created only once, because parsing hundreds of certificates is slow.
    context ??= createSecureContext({ ...identity, ca: [...rootCertificates, more()] });
    return { secureContext: context };
  };
}
