// All scenarios, and the ways to choose among them.
import { rowScenarios } from '../rows/table.ts';
import { soundScenarios } from '../sound/real-commands.ts';
import { adviceScenarios } from './advice/table.ts';
import { argoCdScenario } from './argo-cd.ts';
import { auditScenario } from './audit.ts';
import { backupGuideScenario } from './backup-guide.ts';
import { backupScenarios } from './backups.ts';
import { divideIntoShards } from './balance.ts';
import { busyVolumeScenarios } from './busy-volumes.ts';
import { changeOfMindScenarios } from './changes-of-mind.ts';
import { chartUpgradeScenarios } from './chart-upgrades.ts';
import { clusterScheduleScenario } from './cluster-schedule.ts';
import type { Cluster } from './cluster.ts';
import { controllerUpgradeScenario } from './controller-upgrade.ts';
import { dashboardBackupsScenario } from './dashboard-backups.ts';
import { databaseRecoveryScenarios } from './database-recoveries.ts';
import { dividedEtcdScenario } from './divided-etcd.ts';
import { everydayScenarios } from './everyday-commands.ts';
import { expansionScenarios } from './expansions.ts';
import { fencingScenario } from './fencing.ts';
import { handWrittenScenarios } from './hand-written-volumes.ts';
import { hookScenarios } from './hooks.ts';
import { incidentScenarios } from './incidents.ts';
import { installedApplicationScenarios } from './installed-applications.ts';
import { killedOperatorRestoreScenario } from './killed-operator-restore.ts';
import { lostLeaderVolumeScenarios } from './lost-leader-volume.ts';
import { memberScenarios } from './members.ts';
import { missingControllerScenario } from './missing-controller.ts';
import { mistakeScenarios } from './mistakes.ts';
import { mongodbScenario } from './mongodb.ts';
import { movedMemberScenario } from './moved-member.ts';
import { namespaceVerificationScenarios } from './namespace-verification.ts';
import { operatorGuideScenarios } from './operator-guides.ts';
import { postgresqlScenario } from './postgresql.ts';
import { NAMED_PROFILES, PROFILES } from './profiles.ts';
import { questionScenarios } from './questions.ts';
import { recoveryScenarios } from './recoveries.ts';
import { refreshDirectionScenarios } from './refresh-directions.ts';
import { refreshScenarios } from './refreshes.ts';
import { refusedChownScenarios } from './refused-chown.ts';
import { rehearsalScenario } from './rehearsal.ts';
import { replacedPoolScenarios } from './replaced-pool.ts';
import { replicaSetScenario } from './replica-sets.ts';
import { retainedCopiesScenario } from './retained-copies.ts';
import { safeRestoreScenarios } from './safe-restores.ts';
import { scaleDownDeletesScenarios } from './scale-down-deletes.ts';
import type { Scenario } from './scenario.ts';
import { cassandraSequences } from './sequences/cassandra.ts';
import {
  etcdMistakeSequences,
  etcdRestoreSequences,
  etcdSequences,
  tenDrainsScenario,
} from './sequences/etcd.ts';
import { mongodbSequences } from './sequences/mongodb.ts';
import { precautionScenarios } from './stop-precautions.ts';
import type { Run } from './suite.ts';
import { threeNightsScenario } from './three-nights.ts';
import { twoClusterScenarios } from './two-clusters.ts';
import { unhealthyBackupScenarios } from './unhealthy-backups.ts';
import { updateScenarios } from './updates.ts';
import { verificationScenarios } from './verification.ts';
import { volumeScenarios } from './volumes.ts';
import { wayBackScenarios } from './ways-back.ts';
import { wholeApplicationScenario } from './whole-application.ts';
import { wholeLifeScenario } from './whole-life.ts';
import { whoseFilesScenarios } from './whose-files.ts';

const written: readonly Scenario[] = [
  ...recoveryScenarios,
  ...wayBackScenarios,
  ...installedApplicationScenarios,
  ...backupScenarios,
  ...verificationScenarios,
  rehearsalScenario,
  ...safeRestoreScenarios,
  ...twoClusterScenarios,
  dividedEtcdScenario,
  ...volumeScenarios,
  ...hookScenarios,
  ...memberScenarios,
  ...updateScenarios,
  ...mistakeScenarios,
  ...questionScenarios,
  ...everydayScenarios,
  postgresqlScenario,
  ...precautionScenarios,
  dashboardBackupsScenario,
  mongodbScenario,
  fencingScenario,
  ...chartUpgradeScenarios,
  ...expansionScenarios,
  ...databaseRecoveryScenarios,
  ...refreshScenarios,
  ...refreshDirectionScenarios,
  replicaSetScenario,
  argoCdScenario,
  missingControllerScenario,
  controllerUpgradeScenario,
  retainedCopiesScenario,
  auditScenario,
  backupGuideScenario,
  ...namespaceVerificationScenarios,
  ...changeOfMindScenarios,
  ...busyVolumeScenarios,
  clusterScheduleScenario,
  threeNightsScenario,
  ...handWrittenScenarios,
  ...whoseFilesScenarios,
  ...refusedChownScenarios,
  ...scaleDownDeletesScenarios,
  ...adviceScenarios,
  ...etcdSequences,
  ...etcdRestoreSequences,
  ...etcdMistakeSequences,
  tenDrainsScenario,
  ...replacedPoolScenarios,
  ...unhealthyBackupScenarios,
  ...[
    killedOperatorRestoreScenario,
    ...operatorGuideScenarios,
    ...mongodbSequences,
    ...cassandraSequences,
  ].map((scenario): Scenario => ({ ...scenario, group: 'operators' })),
  wholeLifeScenario,
  wholeApplicationScenario,
  movedMemberScenario,
  ...lostLeaderVolumeScenarios,
  ...incidentScenarios,
];

export const scenarios: readonly Scenario[] = [
  ...written,
  ...written
    .filter(({ alsoWithoutController }) => alsoWithoutController)
    .map((scenario): Scenario => ({
      ...scenario,
      name: `${scenario.name}-sts`,
      needsRealCluster: true,
      withoutController: true,
    })),
  ...written
    .filter(({ alsoWithRestic }) => alsoWithRestic)
    .map((scenario): Scenario => ({
      ...scenario,
      name: `${scenario.name}-restic`,
      rows: [],
      needsRealCluster: true,
      usesRestic: true,
    })),
  ...rowScenarios,
  ...soundScenarios,
];

export interface Selection {
  readonly cluster: Cluster['kind'];
  /** Default: all without a `group`. `advice` and `sequence` stand for those that begin so. */
  readonly scenarios?: readonly string[];
  readonly profiles?: readonly string[];
  /**
   * Chooses one profile for each scenario, and one of the scenarios that run alone. Consecutive
   * numbers take turns, so that they cover the whole suite together.
   */
  readonly slice?: number;
  /** Chooses one profile for each scenario by turns, and leaves no scenario out. */
  readonly oneProfile?: boolean;
  /** One of several parts, counted from 1, which together have each scenario once. */
  readonly shard?: { readonly number: number; readonly of: number };
}

/** Throws if a name is unknown or nothing is left to run. */
export function selectRuns(selection: Selection): Run[] {
  const known = [
    ...scenarios.map(({ name }) => name),
    'advice',
    'sequence',
    'operators',
    'rows',
    'sound',
    ...PROFILES,
    ...NAMED_PROFILES,
  ];
  const names = [...(selection.scenarios ?? []), ...(selection.profiles ?? [])];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown) throw new Error(`${unknown} is none of: ${known.join(', ')}`);

  const chosen = scenarios
    .filter(({ needsRealCluster }) => selection.cluster === 'real' || !needsRealCluster)
    .filter(({ needsEmbeddedCluster }) => selection.cluster !== 'real' || !needsEmbeddedCluster)
    .filter(({ name, group }) => {
      const words = [name, group ?? name.replace(/^(advice|sequence)-.*/, '$1')];
      return selection.scenarios?.some((word) => words.includes(word)) ?? !group;
    });
  const alone = chosen.filter(({ runsAlone }) => runsAlone);
  const runs = chosen.flatMap((scenario, index) => {
    const all = (scenario.profiles ?? PROFILES)
      .filter((profile) => selection.profiles?.includes(profile) ?? true)
      .map((profile) => ({ scenario, profile }));
    const { slice, oneProfile } = selection;
    if (oneProfile) return all.filter((_, position) => position === index % all.length);
    if (slice === undefined) return all;
    if (scenario.runsAlone && scenario !== alone[slice % alone.length]) return [];
    const turn = scenario.runsAlone ? Math.floor(slice / alone.length) : slice + index;
    return all.filter((_, position) => position === turn % all.length);
  });
  const { number, of } = selection.shard ?? { number: 1, of: 1 };
  const shard = divideIntoShards(runs, of)[number - 1];
  if (!shard?.length) throw new Error('no scenario matches the selection');
  return shard;
}
