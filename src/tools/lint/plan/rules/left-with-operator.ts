// The part of data-left-behind that is about custom resources: the old database is kept, and a new
// one takes its place.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { operatedStoreOf } from '../../../catalog/plan/operated-store.ts';
import type { Change, Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { identityOf, kindAndNameOf } from '../object-names.ts';

/** The fields with which operators fill a new database from another one, or from a backup. */
const DATA_SOURCE = /"(recovery|import|pg_basebackup|dataSource|bootstrapFrom|clone|standby)":/;

export const dataLeftWithOperator: Rule = (change) =>
  [...change.before.objects].flatMap(([identity, old]): Problem | [] => {
    const database = operatedStoreOf(old)?.database;
    const isLeft =
      !change.after.objects.has(identity) && change.effect.outcomeOf(old)?.action === 'leave';
    const object = database && isLeft && successorOf(old, change);
    if (!object) return [];
    const isFilled = DATA_SOURCE.test(JSON.stringify(object));
    const where =
      namespaceOf(old) === namespaceOf(object) ? '' : ` in the namespace ${namespaceOf(old)}`;
    const how = isFilled
      ? 'Make sure that its source has the latest data.'
      : 'Keep the present name and namespace. Or copy the data to the new database, and accept this finding.';
    return {
      severity: isFilled || database.mayBeCache ? 'warning' : 'error',
      object,
      message: `This ${database.name} is a new database, which starts ${isFilled ? 'from the source that it names' : 'empty'}. The data is in ${kindAndNameOf(old)}${where}, which stays in the cluster.`,
      steps: [{ how }],
    };
  });

/** A new custom resource that differs from the old one in its name or in its namespace. */
export const successorOf = (old: KubernetesObject, { before, after }: Change) =>
  [...after.objects.values()].find(
    (object) =>
      object.kind === old.kind &&
      operatedStoreOf(object)?.database === operatedStoreOf(old)?.database &&
      (namespaceOf(object) === namespaceOf(old) || nameOf(object) === nameOf(old)) &&
      !before.objects.has(identityOf(object)),
  );
