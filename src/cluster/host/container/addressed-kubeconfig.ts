// Rewrites a cluster's kubeconfig for clients that use another address, such as a published port.
import { SERVER_NAMES } from '../../apiserver/identity/certificates.ts';

const ADDRESS = /^(?:([a-z0-9_][\w.-]*)|\[([0-9a-f:.]+)\])(?::(\d{1,5}))?$/i;

/** `HOST` or `HOST:PORT`, and nothing that would mean something in a URL or in YAML. */
export function isAddress(text: string): boolean {
  return ADDRESS.test(text) && URL.canParse(`https://${text}`);
}

/** `text` is the kubeconfig that the server wrote. `address` has passed `isAddress`. */
export function addressedKubeconfig(text: string, address: string): string {
  const [, name, ipv6] = ADDRESS.exec(address) ?? [];
  // The certificate can't have every name that somebody gives to a container.
  const isInCertificate = SERVER_NAMES.includes(name ?? ipv6 ?? '');
  const checked = isInCertificate ? '' : '\n    tls-server-name: kubernetes';
  return text.replaceAll(/^ {4}server: .*$/gm, () => `    server: https://${address}${checked}`);
}
