// Explains why a tool deletes an object of a repository.
import { nameOf } from '../../../../core/api/meta/object.ts';
import { shortKindOf } from '../deletions.ts';
import { prunesAutomatically } from '../effect/argo-cd.ts';
import { fluxPrunes } from '../effect/flux.ts';
import type { Removal } from './removals.ts';
import { declarationTitleOf, toolNameOf } from './tools.ts';

/** A sentence without its full stop, which ends with "deletes it". */
export function removalText(removal: Removal): string {
  const { object, pair, reason, newOwner } = removal;
  const { application } = pair;
  const noun = shortKindOf(object);
  const title = declarationTitleOf(application);
  const tool = toolNameOf(application);
  const moves =
    newOwner &&
    `This ${noun} moves to ${declarationTitleOf(newOwner.application)}, which may come too late. `;
  switch (reason.is) {
    case 'pruned':
      return newOwner
        ? `${moves}If ${title} prunes first, ${tool} deletes it`
        : `This ${noun} leaves ${title}${lateSetting(removal)}, so ${tool} deletes it`;
    case 'ended':
      return `${moves ?? ''}${capitalized(endingText(removal))}. This ${noun} belongs to ${reason.through?.reason.is === 'ended' ? 'the latter' : 'it'}, so ${tool} deletes it`;
    case 'retargeted': {
      const { what, from, to } = reason.change;
      return `The ${what} of ${title} changes from ${from} to ${to}, so ${tool} first uninstalls the release. This ${noun} belongs to it, so Helm deletes it`;
    }
    default:
      return `The upgrade of ${title} fails, and its remediation strategy is to uninstall the release. This ${noun} belongs to it, so ${tool} deletes it`;
  }
}

const capitalized = (text: string) => `${text.charAt(0).toUpperCase()}${text.slice(1)}`;

function endingText({ pair, reason }: Removal): string {
  const { application, old, next } = pair;
  const title = declarationTitleOf(application);
  const through = reason.is === 'ended' ? reason.through : undefined;
  if (through?.reason.is === 'ended') return `${endingText(through)}, and with it ${title}`;
  if (through?.pair === pair) return `${title} no longer declares itself, so it is pruned`;
  if (through && next) {
    return `the change takes ${title} from ${declarationTitleOf(through.pair.application)}, which deletes it`;
  }
  return old?.generator && !through
    ? `the ${old.generator.kind} ${nameOf(old.generator)} no longer generates ${title}, and deletes it`
    : `the change removes ${title}`;
}

function lateSetting({ pair: { old, next } }: Removal): string {
  const [pruned, prunes] = [old, next].map(
    (application) =>
      prunesAutomatically(application?.declaration) || fluxPrunes(application?.declaration),
  );
  return pruned && !prunes ? ', which may see this commit before it stops pruning' : '';
}
