// Applies all rules to a history.
import type { History } from '../history.ts';
import type { FailureReason, Finding } from '../report.ts';
import { dataLeftBehind } from './data-left-behind.ts';
import { dataOutsidePvc } from './data-outside-pvc.ts';
import { databaseDamaged } from './database-damaged.ts';
import { downtimeRule } from './downtime.ts';
import { filesLost } from './files-lost.ts';
import { lostWrites } from './lost-writes.ts';
import { membersDisagree } from './members-disagree.ts';
import { notReadyRule } from './not-ready.ts';
import { passwordRegenerated } from './password-regenerated.ts';
import { readFails } from './read-fails.ts';
import { refusedOperationsRule } from './refusals.ts';
import { mergeVerdicts, type Rule } from './rule.ts';
import { separateServers } from './separate-servers.ts';
import { sigtermIgnored } from './sigterm-ignored.ts';
import { uncleanShutdown } from './unclean-shutdown.ts';
import { vanishedWrites } from './vanished-writes.ts';
import { writesFail } from './writes-fail.ts';

/** The rule for each failure reason, ordered so that causes are reported before their effects. */
const REPORTED_BY: Record<FailureReason, Rule> = {
  'separate-servers': separateServers,
  'data-outside-pvc': dataOutsidePvc,
  'sigterm-ignored': sigtermIgnored,
  'unclean-shutdown': uncleanShutdown,
  'upgrade-rejected': refusedOperationsRule,
  'eviction-blocked': refusedOperationsRule,
  'cannot-expand': refusedOperationsRule,
  'restore-failed': refusedOperationsRule,
  'password-regenerated': passwordRegenerated,
  'data-left-behind': dataLeftBehind,
  'not-ready': notReadyRule,
  'writes-fail': writesFail,
  'read-fails': readFails,
  'lost-writes': lostWrites,
  'vanished-writes': vanishedWrites,
  'members-disagree': membersDisagree,
  'files-lost': filesLost,
  'database-damaged': databaseDamaged,
  downtime: downtimeRule,
};
const RULES = [...new Set(Object.values(REPORTED_BY))];

export const applyRules = (history: History) => mergeVerdicts(RULES.map((rule) => rule(history)));

export const findFailures = (history: History): readonly Finding[] => applyRules(history).findings;
