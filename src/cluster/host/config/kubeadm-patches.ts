// Reads the supported parts of kind's `kubeadmConfigPatches`: node labels, taints and admission
// plugins.
import type { ConfigField } from './field.ts';
import { switchPlugin } from './read-admission.ts';
import { addLabel, addTaint, type NodeDraft } from './read-nodes.ts';

export interface KubeadmPatchTargets {
  /** The nodes that the patch applies to. */
  readonly nodes: readonly NodeDraft[];
  /** The node that would run `kubeadm init`. The others would run `kubeadm join`. */
  readonly first: NodeDraft | undefined;
  readonly plugins: Record<string, boolean>;
}

export function applyPatch(
  patch: ConfigField,
  { nodes, first, plugins }: KubeadmPatchTargets,
): void {
  const document = patch.document();
  const kind = document.at('kind').text();
  const concerned = nodes.filter((node) => (node === first) === (kind === 'InitConfiguration'));
  for (const [name, field] of document.entries()) {
    if (name === 'nodeRegistration') register(field, concerned);
    else if (name === 'apiServer') configureServer(field, plugins);
    else if (!['kind', 'apiVersion', 'metadata'].includes(name)) field.noEffect();
  }
}

function register(registration: ConfigField, nodes: readonly NodeDraft[]): void {
  for (const [name, field] of registration.entries()) {
    if (name === 'taints') {
      for (const node of nodes) node.taints ??= [];
      for (const node of nodes) for (const item of field.items()) addTaint(node, item);
    } else if (name === 'kubeletExtraArgs') {
      for (const [flag, value] of argumentsOf(field)) configureAgents(flag, value, nodes);
    } else field.noEffect();
  }
}

function configureAgents(flag: string, value: ConfigField, nodes: readonly NodeDraft[]): void {
  if (flag !== 'node-labels' && flag !== 'register-with-taints') return value.noEffect();
  for (const word of wordsOf(value)) {
    const [name = '', ...rest] = word.split('=');
    for (const node of nodes) {
      if (flag === 'node-labels') addLabel(node, name, value.part(rest.join('=')));
      else addTaint(node, value.part(word));
    }
  }
}

function configureServer(server: ConfigField, plugins: Record<string, boolean>): void {
  for (const [name, field] of server.entries()) if (name !== 'extraArgs') field.noEffect();
  for (const [flag, value] of argumentsOf(server.at('extraArgs'))) {
    const [, verb] = /^(enable|disable)-admission-plugins$/.exec(flag) ?? [];
    if (verb === undefined) value.noEffect(INSTEAD.get(flag));
    const left = (verb ? wordsOf(value) : []).filter(
      (name) => !switchPlugin(plugins, name, verb === 'enable'),
    );
    if (left.length > 0) value.noEffect(`${left.join(', ')} cannot be enabled or disabled`);
  }
}

const INSTEAD = new Map([
  ['admission-control-config-file', 'use admission.podSecurity'],
  ['audit-log-path', 'use --audit-log'],
  ['audit-policy-file', 'use --audit-policy-file'],
  ['feature-gates', 'use featureGates'],
]);

/** Extra arguments are a map up to kubeadm's v1beta3, and a list in later versions. */
function argumentsOf(field: ConfigField): [string, ConfigField][] {
  if (!Array.isArray(field.value)) return field.entries();
  return field.items().map((item) => [item.at('name').required(), item.at('value')]);
}

const wordsOf = (field: ConfigField) =>
  (field.text() ?? '')
    .split(',')
    .map((word) => word.trim())
    .filter(Boolean);
