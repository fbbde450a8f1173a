// Reads what a cluster shows of the restores into it. Each namespace is read once.
import { isTerminating } from '../../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../../core/api/meta/status-error.ts';
import { namespaces } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { namespaceIn } from '../format/backup-format.ts';
import { readClusterIdentity } from '../format/cluster-id.ts';
import { compareClusters } from '../format/plan/cluster-identity.ts';
import type { RestoreHold } from '../format/restore-holds.ts';
import { viewNamespace } from '../objects/namespace-view.ts';
import type { TargetView } from './restore-progress.ts';

/** Empty for several namespaces. */
export function namespaceOfHold({ claims }: RestoreHold): string {
  const [first = '', ...others] = new Set(claims.map(namespaceIn));
  return others.length > 0 ? '' : first;
}

export class RestoreTargets {
  readonly #client: Client;
  readonly #views = new Map<string, Promise<TargetView | undefined>>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** `namespace` is empty for all. Undefined if the user may not read it. */
  view(namespace: string): Promise<TargetView | undefined> {
    const view = this.#views.get(namespace) ?? this.#read(namespace).catch(ignoring(isForbidden));
    this.#views.set(namespace, view);
    return view;
  }

  /** Undefined unless the restore is known to be into this cluster. */
  async viewFor(hold: RestoreHold): Promise<TargetView | undefined> {
    const namespace = namespaceOfHold(hold);
    const here = await readClusterIdentity(this.#client, namespace || undefined);
    return compareClusters(hold.cluster, here) === 'own' ? await this.view(namespace) : undefined;
  }

  async #read(name: string): Promise<TargetView> {
    const view = await viewNamespace(this.#client, name);
    if (name === '') return view;
    const reading = this.#client.resource(namespaces).get({ name });
    return { ...view, isNamespaceDeleted: await reading.then(isTerminating, isNotFound) };
  }
}
