import { expect, test } from 'vitest';
import { statusError } from '../../../core/api/meta/status-error.ts';
import type { Client } from '../../../core/client/client.ts';
import { readSetObjects } from './read-objects.ts';

/** Reads as a user with the role `edit`, which has no access to Roles and RoleBindings. */
function readAsEditor(serviceAccountName?: string) {
  const metadata = { namespace: 'default', name: 'db' };
  const spec = { template: { spec: { serviceAccountName } } };
  const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec };
  const resource = ({ kind }: { kind: string }) => ({
    list: async () => {
      if (kind.startsWith('Role')) throw statusError('Forbidden', 'it is forbidden');
      return { metadata: {}, items: kind === set.kind ? [set] : [] };
    },
  });
  return readSetObjects({ resource } as unknown as Client, { kind: 'StatefulSet', ...metadata });
}

test('a set without a ServiceAccount of its own needs no access to Roles', async () => {
  expect(await readAsEditor()).toMatchObject([{ kind: 'StatefulSet' }]);
});

test("reading a set's objects fails if the Roles of its own ServiceAccount cannot be read", async () => {
  await expect(readAsEditor('db')).rejects.toThrow('Roles of the ServiceAccount db');
});
