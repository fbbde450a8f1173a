// Applies all rules to a history.
import type { History } from '../history.ts';
import type { Finding } from '../report.ts';
import { dataLeftBehind } from './data-left-behind.ts';
import { dataOutsidePvc } from './data-outside-pvc.ts';
import { databaseDamaged } from './database-damaged.ts';
import { downtime } from './downtime.ts';
import { filesLost } from './files-lost.ts';
import { lostWrites } from './lost-writes.ts';
import { membersDisagree } from './members-disagree.ts';
import { notReady } from './not-ready.ts';
import { passwordRegenerated } from './password-regenerated.ts';
import { readFails } from './read-fails.ts';
import { refusals } from './refusals.ts';
import { joined } from './rule.ts';
import { separateServers } from './separate-servers.ts';
import { sigtermIgnored } from './sigterm-ignored.ts';
import { uncleanShutdown } from './unclean-shutdown.ts';
import { vanishedWrites } from './vanished-writes.ts';
import { writesFail } from './writes-fail.ts';

/** Causes come before their effects. */
const RULES = [
  separateServers,
  dataOutsidePvc,
  sigtermIgnored,
  uncleanShutdown,
  refusals,
  passwordRegenerated,
  dataLeftBehind,
  notReady,
  writesFail,
  readFails,
  lostWrites,
  vanishedWrites,
  membersDisagree,
  filesLost,
  databaseDamaged,
  downtime,
];

export const applyRules = (history: History) => joined(RULES.map((rule) => rule(history)));

export const findFailures = (history: History): readonly Finding[] => applyRules(history).findings;
