// Generates the reference on restoring operators from the catalog.
import { test } from 'vitest';
import { OPERATOR_RECOVERIES } from '../../src/tools/catalog/plan/recoveries.ts';
import type {
  OneTimeActionKinds,
  FieldMatch,
  Path,
  DatabaseKind,
} from '../../src/tools/catalog/plan/recovery.ts';
import { code, expectPage, table } from './markdown.ts';

const INTRODUCTION = `A restore creates custom resources anew, and their operators would treat them
as new. This page lists what \`ordinal restore\` does about that, also in copies and verifications.
The tables follow the operators' source code.`;

const ACTIONS = `These objects would run again, and some would load an old backup over the restored
data. A restore therefore leaves them out with their Jobs and pods, whether they had succeeded,
failed or were still running. The restore and its \`--dry-run\` name each of them. Their PVCs are
restored. Ordinal cannot keep Argo CD, Flux or Helm from creating them again, so remove them from
your manifests.`;

const OTHER_ACTIONS = `An object of another operator is left out only if its kind ends in a word
such as \`Restore\`, \`Backup\` or \`Job\`, it has no schedule, and its status says that it has
succeeded or failed. If only the name fits, it is created with a warning. That is always so if
the backup has no status of the object.`;

const STATUS = `An object is created paused, gets the status below, and is then resumed. That needs
permission to patch its \`status\` subresource. Node pools cannot be paused, so they get their
status before their Kafka is created.

Where no status comes back, the fields that would repeat an
action are removed, with a warning. A Kafka without its cluster ID stays paused, and the restore
prints the commands that set the ID and resume it.`;

const CLAIMS = `PVCs get their owners back, except those of a new CloudNativePG Cluster: the
operator recognizes restored PVCs by their lack of an owner, chooses the primary and adopts them.
Pods and Jobs that belong directly to a known database are left to its operator.`;

const HEALTH = `A restore waits for the sign below. For any other object that controls a set or a
PVC, it waits for the condition \`Ready\` if the object already has one. It fails if an operator
still reports a problem after \`--timeout\`.

A sign that has not changed since before the data was restored does not count. If the operator
reports nothing new for 30 seconds, or the object is paused, the restore succeeds with the warning
\`no operator has confirmed the health of …\`.`;

const IN_PLACE = `CloudNativePG creates its pods itself, so add \`--suspend\`, as in
\`ordinal restore SOURCE cluster/pg --in-place --suspend\`.

For Strimzi, back up and restore the namespace, because a Kafka does not control its node pools and
PVCs. Its pods come back even while it is paused, so \`--in-place\` refuses, and prints the commands
that stop and start them.`;

const pathText = (path: Path) => code(path[0] === 'metadata' ? path.at(-1)! : path.join('.'));
const matchText = ({ path, value }: FieldMatch) =>
  `${pathText(path)} ${value ? `matches ${code(value.source.slice(1, -1))}` : 'is set'}`;

function actionsText({ kinds, if: only, unless }: OneTimeActionKinds): string {
  const rule = only ? ` if ${matchText(only)}` : unless ? ` unless ${matchText(unless)}` : '';
  return kinds.join(', ') + rule;
}

function statusCells({ status = [], conditions = [], requests = [] }: DatabaseKind): string[] {
  const kept = [...status.map(pathText), ...conditions.map((type) => `condition ${code(type)}`)];
  return [kept.join(', '), requests.map(pathText).join(', ')];
}

const healthCells = ({ health }: DatabaseKind) =>
  health ? [health === 'Ready' ? 'The condition `Ready` is true' : matchText(health)] : [];

const storeRows = (cellsOf: (store: DatabaseKind) => string[]) =>
  OPERATOR_RECOVERIES.flatMap(({ name, stores = [] }) =>
    stores
      .filter((store) => cellsOf(store).some(Boolean))
      .map((store) => [name, store.kind, ...cellsOf(store)]),
  );

test('the reference on restoring operators is up to date', async () => {
  const actionRows = OPERATOR_RECOVERIES.flatMap(({ name, actions }) =>
    actions ? [[name, actions.map(actionsText).join('; ')]] : [],
  );
  await expectPage('docs/reference/restoring-operators.md', [
    '# Restoring the objects of operators',
    INTRODUCTION,
    '## One-time actions',
    ACTIONS,
    table(['Operator', 'Kinds that are left out'], actionRows),
    OTHER_ACTIONS,
    '## Status',
    STATUS,
    table(['Operator', 'Kind', 'Restored status', 'Removed without it'], storeRows(statusCells)),
    '## PVCs and pods',
    CLAIMS,
    '## Health',
    HEALTH,
    table(['Operator', 'Kind', 'Sign of health'], storeRows(healthCells)),
    '## Restoring in place',
    IN_PLACE,
  ]);
});
