// What must hold for the sets when the last command of a seed has succeeded.
import { semanticEqual } from '../../../src/core/api/meta/json-equal.ts';
import { nameOf, namespacedName } from '../../../src/core/api/meta/object.ts';
import type { AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import { MOVED_FROM } from '../../../src/core/api/ordinal/move-record.ts';
import { persistentVolumeClaims, podDisruptionBudgets } from '../../../src/core/api/resources.ts';
import { setClientOf } from '../../../src/tools/move/site.ts';
import type { World } from '../world.ts';
import type { Ledger } from './ledger.ts';
import { OF_RELEASE } from './random-mover-set.ts';
import type { SmallCluster } from './small-cluster.ts';

interface Ends {
  readonly world: World;
  readonly ledger: Ledger;
  readonly goal: SmallCluster;
  readonly other: SmallCluster;
}

/** `sets` are as they were before the move, and `members` the names of their pods. */
export async function checkSetsAtEnd(
  sets: readonly AnySet[],
  members: readonly string[],
  { world, ledger, goal, other }: Ends,
): Promise<void> {
  const fail = (text: string) => world.fail('comesRight', text);
  const site = { name: goal.name, client: goal.users.client };
  for (const before of sets) {
    const set = await setClientOf(site, before).get(namespacedName(before));
    if (!semanticEqual(set.spec, before.spec)) fail(`the spec is ${JSON.stringify(set.spec)}`);
    const marks = Object.keys(set.metadata.annotations ?? {}).filter(
      (key) => key !== MOVED_FROM && !(key in OF_RELEASE),
    );
    if (marks.length > 0) fail(`the set has ${marks.join()}`);
  }
  const where = ledger.members().map(({ cluster, pod }) => cluster.name + nameOf(pod));
  const wanted = members.map((name) => goal.name + name);
  if (where.toSorted().join() !== wanted.toSorted().join()) fail(`the pods are ${where.join()}`);
  const call = ledger.calls.find((candidate) => !candidate.startsWith('hand-over'));
  if (call) world.fail('staysMember', `a hook was called: ${call}`);
  for (const { users } of [goal, other]) {
    const { items } = await users.client.resource(podDisruptionBudgets).list();
    if (items.some((budget) => nameOf(budget).endsWith('-move'))) fail('drains are still held');
    const claims = await users.client.resource(persistentVolumeClaims).list();
    const owners = claims.items.flatMap(({ metadata }) => metadata.ownerReferences ?? []);
    if (owners.some(({ kind }) => kind === 'Namespace')) fail('PVCs are still protected');
  }
}
