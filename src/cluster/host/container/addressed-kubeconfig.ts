// Rewrites a cluster's kubeconfig for clients that use another address, such as a published port.
import { SERVER_NAMES } from '../../apiserver/identity/certificates.ts';

const ADDRESS = /^(?:([a-z0-9_][\w.-]*)|\[([0-9a-f:.]+)\])(?::(\d{1,5}))?$/i;

/**
 * Whether the text is `HOST` or `HOST:PORT`, without characters that are special in a URL or in
 * YAML.
 */
export function isAddress(text: string): boolean {
  return ADDRESS.test(text) && URL.canParse(`https://${text}`);
}

/**
 * Points `text`, the kubeconfig that the server wrote, at `address`, which must have passed
 * `isAddress`.
 */
export function kubeconfigWithServerAddress(text: string, address: string): string {
  const [, name, ipv6] = ADDRESS.exec(address) ?? [];
  // Containers can have any name, so for a name that is not in the certificate, clients verify the
  // name `kubernetes` instead.
  const isInCertificate = SERVER_NAMES.includes(name ?? ipv6 ?? '');
  const checked = isInCertificate ? '' : '\n    tls-server-name: kubernetes';
  return text.replaceAll(/^ {4}server: .*$/gm, () => `    server: https://${address}${checked}`);
}
