// The errors and warnings of a move that is under way.
import { nameOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { MoveSide, ReleaseMove } from '../../core/api/ordinal/move-record.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { commandLine, quotedCommand, replaceCommands } from '../../core/base/pure/command.ts';
import { configWarning, type ConfigComparison } from './plan/concerns.ts';
import type { MoveStep } from './plan/view.ts';
import type { MoveCluster } from './site.ts';
import type { MoveEndpoints } from './survey.ts';

export const reversedMove = (set: AnySet) =>
  new OrdinalError('ORD_MOVE_BUSY', `another command has reversed the move of ${nameOf(set)}`, {
    action: 'run the command again if the set is still to move',
  });

export function partOfReleaseError(
  { name, moveOptions = [] }: MoveEndpoints,
  release: ReleaseMove,
) {
  const words = [`release/${release.name}`, '-n', name.namespace, ...moveOptions, '--at-once'];
  const message = `${name.name} is being moved with the other parts of the Helm release ${release.name}, so it cannot move alone`;
  const action = `move the release instead: ${quotedCommand('ordinal', 'move', ...words)}`;
  return new OrdinalError('ORD_MOVE_REFUSED', message, { action });
}

/** The commands in the advice select the cluster that it is about. */
export function moveRefusalError(
  { message, action, side }: Extract<MoveStep, { type: 'refuse' }>,
  sites: Readonly<Record<MoveSide, MoveCluster>>,
): OrdinalError {
  const options = (side && sites[side].commandOptions) ?? [];
  const placed = replaceCommands(action, ({ program, args }) =>
    commandLine({ program, args: [...args, ...options] }),
  );
  return new OrdinalError('ORD_MOVE_REFUSED', message, { action: placed });
}

/** An unfinished move can always be resumed or reversed, so a difference is only a warning. */
export function warnOfConfigs(
  survey: Omit<ConfigComparison, 'isReturn'>,
  work: { warn(message: string): void },
): void {
  const warning = configWarning(survey);
  if (warning) work.warn(warning);
}
