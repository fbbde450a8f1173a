// The settings of a Redis as its manifests give them, for a container that has no shell. Pure.
import type { Container, Pod } from '../../../core/api/generated/types.ts';
import {
  settingsOf,
  withSecrets,
  withVariables,
} from '../../catalog/plan/data/container-settings.ts';
import { isNamedBy } from '../../catalog/plan/data/named-config.ts';
import type { DatabaseContainer } from '../../catalog/plan/data/servers.ts';
import type { SettingSources } from './server-settings.ts';

/** The kubelet fills in `$(NAME)` before the program sees its arguments. */
export const commandOf = (
  { command = [], args = [] }: Container,
  variables: SettingSources['variables'],
) => [...command, ...args].map((word) => withVariables(word, (name) => variables.get(name)));

export function sourcesInManifests({
  pod,
  server,
}: {
  readonly pod: Pod;
  readonly server: DatabaseContainer;
}): SettingSources {
  const known = settingsOf(withSecrets(server)).variables;
  const variables = new Map(known.map(({ name, value = '' }) => [name, value]));
  // A server may bind only this address.
  for (const { name, valueFrom } of server.container.env ?? [])
    if (valueFrom?.fieldRef?.fieldPath === 'status.podIP')
      variables.set(name, pod.status?.podIP ?? '');
  return { commands: [commandOf(server.container, variables)], variables, files: new Map() };
}

/** The paths and texts of those files that come from a ConfigMap or a Secret. */
export const filesInManifests = (server: DatabaseContainer, wanted: readonly string[]) =>
  settingsOf(withSecrets(server)).files.flatMap(({ path, value }) =>
    value !== undefined && wanted.some((word) => isNamedBy(word, path))
      ? [[path, value] as const]
      : [],
  );
