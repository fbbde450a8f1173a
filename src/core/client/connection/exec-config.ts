// Reads `user.exec` of a kubeconfig: which program to ask for credentials, and with which input.
import { join } from 'node:path';
import { isJsonObject, stringOrEmpty, type Json, type JsonObject } from '../../api/meta/object.ts';
import { OrdinalError } from '../../base/errors.ts';
import type { ExecConfig } from './exec-credential.ts';

const GROUP = 'client.authentication.k8s.io';
const VERSIONS = [`${GROUP}/v1`, `${GROUP}/v1beta1`];
const CLUSTER_FIELDS = [
  'server',
  'tls-server-name',
  'insecure-skip-tls-verify',
  'certificate-authority-data',
  'proxy-url',
];

interface ExecConfigContext {
  /** Relative commands start from the folder of the kubeconfig. */
  readonly folder: string;
  readonly cluster: Readonly<Record<string, unknown>>;
  /** The CA certificate in base64, even if the kubeconfig refers to it as a file. */
  readonly ca: string | undefined;
  /** Standard input is a terminal at which a person can answer. */
  readonly hasTerminal?: boolean | undefined;
}

/** Throws OrdinalError `ORD_KUBECONFIG`. */
export function readExecConfig(exec: unknown, surroundings: ExecConfigContext): ExecConfig {
  if (!isJsonObject(exec)) throw fault('is not a mapping');
  const { apiVersion, command, interactiveMode } = exec;
  if (typeof apiVersion !== 'string' || !VERSIONS.includes(apiVersion)) {
    throw fault(`has an unsupported apiVersion (supported: ${VERSIONS.join(', ')})`);
  }
  if (typeof command !== 'string' || command === '') throw fault('does not specify a command');
  const isInteractive = surroundings.hasTerminal === true && interactiveMode !== 'Never';
  if (interactiveMode === 'Always' && !isInteractive) {
    const message = 'user.exec of the kubeconfig requires a terminal (interactiveMode: Always)';
    throw new OrdinalError('ORD_KUBECONFIG', message, {
      action:
        'Run the command with a terminal as its input. Controllers and scripts need credentials that ask nothing.',
    });
  }
  const spec = { interactive: isInteractive, ...clusterInfo(exec, surroundings) };
  const info = { apiVersion, kind: 'ExecCredential', spec };
  const isRelative = command.includes('/') && !command.startsWith('/');
  return {
    apiVersion,
    command: isRelative ? join(surroundings.folder, command) : command,
    args: listOf(exec['args']).map(String),
    env: { ...variablesOf(exec['env']), KUBERNETES_EXEC_INFO: JSON.stringify(info) },
    isInteractive,
    installHint: typeof exec['installHint'] === 'string' ? exec['installHint'] : '',
  };
}

function clusterInfo(exec: JsonObject, { cluster, ca }: ExecConfigContext): object {
  if (exec['provideClusterInfo'] !== true) return {};
  const known = Object.fromEntries(
    CLUSTER_FIELDS.flatMap((name) => (cluster[name] === undefined ? [] : [[name, cluster[name]]])),
  );
  const extensions = listOf(cluster['extensions'] as Json | undefined).filter(isJsonObject);
  const config = extensions.find(({ name }) => name === `${GROUP}/exec`)?.['extension'];
  const authority = ca === undefined ? {} : { 'certificate-authority-data': ca };
  const own = { ...known, ...authority, ...(config === undefined ? {} : { config }) };
  return { cluster: own };
}

function variablesOf(list: Json | undefined): Record<string, string> {
  const pairs = listOf(list)
    .filter(isJsonObject)
    .map(({ name, value }): [string, string] => [stringOrEmpty(name), stringOrEmpty(value)]);
  return Object.fromEntries(pairs);
}

const listOf = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : []);

function fault(what: string): OrdinalError {
  return new OrdinalError('ORD_KUBECONFIG', `user.exec of the kubeconfig ${what}`, {
    action: 'Generate the kubeconfig again with the tool of your cluster provider.',
  });
}
