// Finds a self-managed root application whose own declaration is moved out of the folder that the
// application reads.
import { applicationOf } from '../../application.ts';
import { prunesAutomatically } from '../../effect/argo-cd.ts';
import { fieldOf } from '../../effect/fields.ts';
import { fluxPrunes } from '../../effect/flux.ts';
import { identityOf } from '../../object-names.ts';
import type { RenderedApplication } from '../rendered-application.ts';
import { declarationTitleOf, toolNameOf } from '../tools.ts';
import type { SettingCheck } from './setting-check.ts';

export const movedRootCheck: SettingCheck = ({ old, next }) => {
  if (!old?.declaration || !next?.declaration || old.parent !== undefined) return undefined;
  const from = folderOf(old);
  const to = folderOf(next);
  if (from === undefined || from === to) return undefined;
  const isInside = ({ place }: RenderedApplication) => place?.file.startsWith(from) === true;
  const declaresItself = applicationOf(old.objects).objects.has(identityOf(old.declaration));
  if (!declaresItself || !isInside(old) || isInside(next)) return undefined;
  const { leftBehind } = next;
  const prunes =
    leftBehind !== undefined &&
    (fluxPrunes(old.declaration) || prunesAutomatically(old.declaration));
  const effect = prunes
    ? `It finds only what is left there, such as ${leftBehind}, and prunes the rest, with the applications that it declares.`
    : 'It then deploys no further commit.';
  return {
    rule: prunes ? 'pvc-deleted' : 'upgrade-rejected',
    severity: prunes ? 'error' : 'warning',
    object: next.declaration,
    message: `${toolNameOf(next)} goes on reading ${from}, so it never sees the new path of ${declarationTitleOf(next)}, which declares itself. ${effect}`,
    how: `Before you merge this change, stop the automatic syncs of ${declarationTitleOf(next)}. Afterwards, apply its new declaration with kubectl.`,
  };
};

/** With a slash at its end. */
function folderOf({ declaration }: RenderedApplication): string | undefined {
  const path = fieldOf(declaration, 'spec.path') ?? fieldOf(declaration, 'spec.source.path');
  return typeof path === 'string'
    ? `${path}/`.replace(/^\.?\/+/, '').replace(/\/+$/, '/')
    : undefined;
}
