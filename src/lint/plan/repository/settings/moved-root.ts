// Finds an application that declares itself, and whose declaration leaves the folder that it reads.
import { applicationOf } from '../../application.ts';
import { fieldOf } from '../../effect/fields.ts';
import { identityOf } from '../../object-names.ts';
import type { RenderedApplication } from '../rendered-application.ts';
import { titleOf, toolNameOf } from '../tools.ts';
import type { SettingCheck } from './setting-check.ts';

export const movedRoot: SettingCheck = ({ old, next }) => {
  if (!old?.declaration || !next?.declaration || old.parent !== undefined) return undefined;
  const [from, to] = [folderOf(old), folderOf(next)];
  if (from === undefined || from === to) return undefined;
  const isInside = ({ place }: RenderedApplication) => place?.file.startsWith(from) === true;
  const declaresItself = applicationOf(old.objects).objects.has(identityOf(old.declaration));
  if (!declaresItself || !isInside(old) || isInside(next)) return undefined;
  return {
    rule: 'upgrade-rejected',
    severity: 'warning',
    object: next.declaration,
    message: `${toolNameOf(next)} goes on reading ${from}, so it never sees the new path of ${titleOf(next)}, which declares itself. If any manifest is left there, it prunes all the others.`,
    how: `Before you merge this change, stop the automatic syncs of ${titleOf(next)}. Afterwards, apply its new declaration with kubectl.`,
  };
};

/** With a slash at its end. */
function folderOf({ declaration }: RenderedApplication): string | undefined {
  const path = fieldOf(declaration, 'spec.path') ?? fieldOf(declaration, 'spec.source.path');
  return typeof path === 'string'
    ? `${path}/`.replace(/^\.?\/+/, '').replace(/\/+$/, '/')
    : undefined;
}
