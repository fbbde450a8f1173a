import { expect, test } from 'vitest';
import { overriddenFieldManagersOf, ownersAfterMove } from './held-owners.ts';
import { setWith } from './views.fixture.ts';

const owning = (manager: string, ...fields: string[]) => ({
  manager,
  operation: 'Apply',
  fieldsV1: { 'f:spec': Object.fromEntries(fields.map((field) => [`f:${field}`, {}])) },
});
const managedBy = (...managedFields: object[]) => setWith({}, { managedFields });

test('after a move, the fields that it overrode are owned by their original field managers again', () => {
  const before = managedBy(owning('helm', 'template', 'replicas'), owning('hpa', 'replicas'));
  const source = managedBy(owning('helm', 'template'), owning('ordinal', 'replicas', 'ordinals'));
  const target = managedBy(owning('ordinal', 'template', 'replicas'));
  expect(ownersAfterMove(target, source, overriddenFieldManagersOf(before))).toEqual(
    before.metadata.managedFields,
  );
});
