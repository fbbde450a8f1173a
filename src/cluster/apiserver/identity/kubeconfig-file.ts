// The kubeconfig that `ordinal up` hands to clients.
import { base64 } from '../../../core/base/pure/text.ts';

export interface KubeconfigOptions {
  /** The URL of the API server, such as `https://127.0.0.1:6443`. */
  readonly server: string;
  /** The CA certificate, client certificate and client key, in PEM format. */
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  readonly token: string;
  /** The name of the cluster, user and context. Default: `ordinal`. */
  readonly name?: string;
  /** If true, the cluster and its context also get the name that `k3dContextName` returns. */
  readonly isLocal?: boolean;
}

/**
 * Tilt and Skaffold recognize a local cluster by its cluster or context name. With the prefix
 * `k3d-`, both push to the announced registry, and do not need k3d itself.
 */
export const k3dContextName = (name: string): string => `k3d-${name}`;

/** Words that some YAML parsers read as booleans or null. */
const YAML_WORDS = /^(y|n|yes|no|on|off|true|false|null)$/i;

/**
 * The text of a kubeconfig for one cluster and one user. It has both the administrator's client
 * certificate and token, because some clients support only one of the two.
 */
export function kubeconfigText({ name: word = 'ordinal', ...options }: KubeconfigOptions): string {
  const name = YAML_WORDS.test(word) ? `"${word}"` : word;
  const local = options.isLocal ? [k3dContextName(word)] : [];
  const cluster = (own: string) => `- name: ${own}
  cluster:
    server: ${options.server}
    certificate-authority-data: ${base64(options.ca)}`;
  const context = (own: string) => `- name: ${own}
  context:
    cluster: ${local[0] ?? name}
    user: ${name}`;
  return `apiVersion: v1
kind: Config
clusters:
${[...local, name].map(cluster).join('\n')}
users:
- name: ${name}
  user:
    client-certificate-data: ${base64(options.certificate)}
    client-key-data: ${base64(options.key)}
    token: ${options.token}
contexts:
${[name, ...local].map(context).join('\n')}
current-context: ${name}
preferences: {}
`;
}
