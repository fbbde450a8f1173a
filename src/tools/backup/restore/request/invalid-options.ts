// The options of a restore that are invalid by themselves or together. Pure.
import { validateDns1123Label, validateDns1123Subdomain } from '../../../../core/api/meta/names.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { CLAIM_SUBJECT, parseNonSetSubject } from '../../objects/set-name.ts';
import type { Exclusions } from '../objects/excluded-objects.ts';

interface Options extends Exclusions {
  readonly set?: string | undefined;
  readonly newName?: string | undefined;
  readonly newNamespace?: string | undefined;
  readonly storageClass?: unknown;
  readonly ordinal?: number | undefined;
  readonly inPlace?: boolean | undefined;
  readonly isolated?: boolean | undefined;
}

/** Throws OrdinalError. */
export function refuseInvalidOptions(options: Options): void {
  refuseMemberElsewhere(options);
  const { newName, newNamespace, isolated } = options;
  // The name of a set becomes a part of its pods' host names, which cannot have dots.
  const isClaim = parseNonSetSubject(options.set ?? '', '')?.kind === CLAIM_SUBJECT;
  for (const [option, name, validate] of [
    ['--new-name', newName, isClaim ? validateDns1123Subdomain : validateDns1123Label],
    ['--new-namespace', newNamespace, validateDns1123Label],
  ] as const) {
    if (name === undefined || validate(name).length === 0) continue;
    const action = 'use at most 63 lower-case letters, digits and hyphens';
    throw new OrdinalError('ORD_RESTORE_NAME', `${option} "${name}" is not a valid name`, {
      action,
    });
  }
  if (isolated && newNamespace === undefined) {
    const message = '--isolated cuts off a whole namespace, so the copy needs one of its own';
    const action = `name an application or a namespace, and add --new-namespace: ${quotedCommand('ordinal', 'restore', 'SOURCE', 'namespace/shop', '--new-namespace', 'rehearsal', '--isolated')}`;
    throw new OrdinalError('ORD_RESTORE_NAME', message, { action });
  }
}

function refuseMemberElsewhere(options: Options): void {
  const { set, ordinal, inPlace, newName, newNamespace } = options;
  if ((inPlace || ordinal !== undefined) && options.storageClass !== undefined) {
    const message =
      '--storage-class cannot be used with --in-place or --ordinal, which keep the volumes';
    const action = 'omit --storage-class, or restore a new copy with --new-name or --new-namespace';
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  if (ordinal !== undefined && parseNonSetSubject(set ?? '', '')?.kind === CLAIM_SUBJECT) {
    const action = 'name the set, or replace the data of this PVC with --in-place';
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', 'a PVC has no ordinals', { action });
  }
  if (
    (inPlace || ordinal !== undefined) &&
    (options.excludeKind?.length || options.excludeNamespace?.length)
  ) {
    const message =
      '--exclude-kind and --exclude-namespace cannot be used with --in-place or --ordinal';
    const action = 'name the application whose data you want to replace';
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  const example = (...flags: string[]) =>
    quotedCommand('ordinal', 'restore', 'SOURCE', set ?? 'sts/web', ...flags);
  // An example for a copy must never act on the original.
  const copy = [
    ...(newNamespace === undefined ? [] : ['--new-namespace', newNamespace]),
    ...(newName === undefined ? [] : ['--new-name', newName]),
  ];
  const forCopy =
    copy.length > 0
      ? `to replace all data of the copy, run ${example(...copy, '--in-place')}`
      : undefined;
  if (inPlace && (set === undefined || ordinal !== undefined)) {
    const message =
      '--in-place restores all data of the set, Deployment, release or namespace that you name, without --ordinal';
    const action = forCopy ?? `for example: ${example('--in-place')}`;
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  if (inPlace && newName !== undefined && parseNonSetSubject(set ?? '', '')) {
    const message = '--in-place with --new-name refreshes only a StatefulSet or an OrdinalSet';
    const action =
      'name the set, as sts/NAME or oset/NAME; for a new copy of a PVC, omit --in-place';
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  if (ordinal === undefined || (set !== undefined && forCopy === undefined)) return;
  const message = '--ordinal restores one member of the original set in place';
  const action = forCopy ?? `name the set: ${example('--ordinal', '1')}`;
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action });
}
