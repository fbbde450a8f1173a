// Tells the user which restored sets and databases stay stopped (OS-208).
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isStopped, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { type Warning } from '../../../../core/base/pure/warning.ts';
import type { Client } from '../../../../core/client/client.ts';
import { liveSet } from '../../../members/live-set.ts';

/** One message for each set or its owner. A set that exists stays as it is, whatever was stored. */
export async function notesOnStoppedSets(
  client: Client,
  objects: readonly KubernetesObject[],
): Promise<Warning[]> {
  const notes = new Map<string, string>();
  for (const stored of objects.filter(isSet).filter(({ kind }) => kind === 'OrdinalSet')) {
    const set = (await liveSet(client, stored)) ?? stored;
    if (!isStopped(set)) continue;
    const { kind, name } = controllerOf(set) ?? { kind: set.kind, name: nameOf(set) };
    const target = [`${kind.toLowerCase()}/${name}`, '-n', namespaceOf(set)];
    const start = quotedCommand('kubectl', 'patch', ...target, '--type', 'merge', '-p', START);
    notes.set(
      `${kind} ${name} stays stopped, so no member has opened the restored data`,
      `to start it, apply its manifest with stopped: false, or run ${start}`,
    );
  }
  return [...notes];
}

const START = JSON.stringify({ spec: { stopped: false } });
