// The precautions that a stop does without, or takes more lightly. Every other one refuses it.
import type { StopFacts } from './stop-facts.ts';

export type StopRule =
  // The stop would lose data.
  | 'claim-being-deleted'
  | 'data-not-on-pvc'
  | 'stray-database'
  | 'keys-lost-on-stop'
  // The next pod would be another one, or would not work.
  | 'outdated-template'
  | 'no-node'
  | 'missing-config'
  | 'not-admitted'
  | 'unproven-template'
  | 'floating-tag'
  // The application cannot do without the member now.
  | 'other-members';

/** The user asks for a `request`, as with `delete`, `scale`, `apply` or `rollout`. */
export type StopPurpose = 'backup' | 'restore' | 'move' | 'request';

export type Effect = 'refuse' | 'ask' | 'warn' | 'skip';

interface Exemption {
  readonly rules: readonly StopRule[];
  readonly effect: Exclude<Effect, 'refuse'>;
  readonly when?: (facts: Partial<StopFacts>) => boolean | undefined;
  readonly reason: string;
}

const OF_START = ['no-node', 'missing-config', 'not-admitted'] as const;

/** The first row that applies decides. */
export const EXEMPTIONS: Readonly<Record<StopPurpose, readonly Exemption[]>> = {
  backup: [
    {
      rules: ['stray-database'],
      effect: 'skip',
      reason: 'A pod whose PVCs are empty is copied while it runs.',
    },
    {
      rules: ['outdated-template'],
      effect: 'skip',
      when: ({ set }) => set?.spec?.updateStrategy?.type !== 'OnDelete',
      reason: 'The rollout would update the member anyway, and `unproven-template` judges that.',
    },
  ],
  restore: [
    {
      rules: ['data-not-on-pvc', 'stray-database'],
      effect: 'ask',
      reason: 'The user may want the backup instead of that data.',
    },
    {
      rules: ['keys-lost-on-stop'],
      effect: 'warn',
      reason: 'The user has asked to replace those keys, so only the undo lacks them.',
    },
    {
      rules: ['claim-being-deleted'],
      effect: 'skip',
      reason: 'The restore retains the volume of such a PVC.',
    },
    {
      rules: ['outdated-template', 'other-members'],
      effect: 'skip',
      reason: 'A restore is the remedy for a lost quorum, and for a failed update.',
    },
    {
      rules: [...OF_START, 'unproven-template', 'floating-tag'],
      effect: 'skip',
      when: ({ isResumed }) => isResumed,
      reason: 'A restore that has begun to write must be able to finish.',
    },
    {
      rules: [...OF_START, 'floating-tag'],
      effect: 'skip',
      when: ({ isSurplus }) => isSurplus,
      reason: 'A member that the backup lacks gets no data, and need not start.',
    },
    {
      rules: ['unproven-template'],
      effect: 'skip',
      when: ({ undoesUpgrade }) => undoesUpgrade,
      reason: 'After a failed upgrade, the template may work only with the data of the backup.',
    },
    {
      rules: ['floating-tag'],
      effect: 'warn',
      reason: 'Somebody watches a restore, and pinning the image would restart the pod too.',
    },
  ],
  move: [
    {
      rules: ['no-node', 'unproven-template'],
      effect: 'skip',
      reason: 'The next pod runs in the other cluster, and all members have to be up to date.',
    },
    {
      rules: ['other-members'],
      effect: 'skip',
      reason: 'A move counts the members of both clusters itself, unless all stop at once.',
    },
    {
      rules: ['floating-tag'],
      effect: 'warn',
      reason: 'Somebody watches a move, and its source keeps the data.',
    },
  ],
  request: [
    {
      rules: ['claim-being-deleted', 'data-not-on-pvc'],
      effect: 'ask',
      reason: 'The user may want that loss.',
    },
    {
      rules: ['stray-database', 'keys-lost-on-stop'],
      effect: 'skip',
      reason: 'The command stays as quick as kubectl, and runs nothing in a sound pod.',
    },
    {
      rules: ['outdated-template'],
      effect: 'skip',
      reason: 'Deleting a pod is how a user updates it.',
    },
    {
      rules: [...OF_START, 'unproven-template', 'floating-tag', 'other-members'],
      effect: 'warn',
      reason: 'An outage loses no data, and the user may be repairing something.',
    },
  ],
};

export const effectOf = (
  rule: StopRule,
  purpose: StopPurpose,
  facts: Partial<StopFacts> = {},
): Effect =>
  EXEMPTIONS[purpose].find(({ rules, when }) => rules.includes(rule) && (!when || when(facts)))
    ?.effect ?? 'refuse';
