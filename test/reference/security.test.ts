// Generates the permissions in docs/security.md from the RBAC objects that the commands print.
import { test } from 'vitest';
import type { ClusterRole, RoleBinding } from '../../src/core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../src/core/api/meta/object.ts';
import { objectsOf } from '../../src/core/client/manifest-objects.ts';
import { ordinal } from '../e2e/support/server.ts';
import { code, expectEndOfPage, table } from './markdown.ts';

const SCHEDULE = 'integration backup s3://bucket/prod';
const COMMANDS = [
  'install --with mongodb,cassandra',
  `${SCHEDULE} --all-namespaces -n backups --allow-downtime --delete-retained`,
  `${SCHEDULE} sts/web -n shop --allow-downtime --delete-retained`,
];
const INTRODUCTION = `These are all ServiceAccounts in the printed manifests, with all their
permissions. A schedule may evict pods only with \`--allow-downtime\` or \`--without-snapshots\`, and
may change PersistentVolumes and snapshot contents only with \`--delete-retained\`. The schedule of a
namespace or a Helm release may also list every kind in its namespace.`;

function rowsOf(binding: RoleBinding, objects: readonly KubernetesObject[]): string[][] {
  const { kind, name } = binding.roleRef;
  const where = namespaceOf(binding) ? code(namespaceOf(binding)) : 'The whole cluster';
  const role = objects.find(
    (object) => object.kind === kind && nameOf(object) === name,
  ) as ClusterRole;
  if (!role) return [[where, `Those of the built-in role ${code(name)}`, 'As in that role']];
  const byVerbs = new Map<string, string[]>();
  for (const { apiGroups = [], resources = [], resourceNames, verbs } of role.rules ?? []) {
    const only = resourceNames ? ` (only ${resourceNames.join(', ')})` : '';
    const names = apiGroups.flatMap((group) =>
      resources.map(
        (resource) => code(resource.replace(/^[^/]+/, group ? `$&.${group}` : '$&')) + only,
      ),
    );
    const key = verbs.toSorted().join(', ');
    byVerbs.set(key, [...(byVerbs.get(key) ?? []), ...names]);
  }
  return [...byVerbs].map(([verbs, names]) => [where, names.join(', '), verbs]);
}

async function sectionsOf(command: string): Promise<string[]> {
  const { stdout, stderr } = await ordinal([...command.split(' '), '--image=image']);
  const objects = objectsOf(stdout, command);
  const accounts = objects.filter(({ kind }) => kind === 'ServiceAccount');
  if (accounts.length === 0) throw new Error(`${command} printed no account: ${stderr}`);
  return accounts.flatMap((account) => {
    const bindings = (objects as RoleBinding[]).filter(({ subjects }) =>
      subjects?.some(({ name }) => name === nameOf(account)),
    );
    return [
      `### ${nameOf(account)}`,
      `It is printed by ${code(`ordinal ${command}`)}.`,
      table(
        ['Where', 'Resources', 'Verbs'],
        bindings.flatMap((binding) => rowsOf(binding, objects)),
      ),
    ];
  });
}

test('docs/security.md has the permissions of every account that is installed', async () => {
  const sections = await Promise.all(COMMANDS.map(sectionsOf));
  const blocks = ['## Permissions of each account', INTRODUCTION, ...sections.flat()];
  await expectEndOfPage('docs/security.md', blocks);
});
