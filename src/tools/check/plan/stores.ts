// Says for each store what the check will verify, and afterwards what it has verified.
import { formatBytes } from '../../../core/api/meta/byte-size.ts';
import { countWithNoun } from '../../../core/base/pure/text.ts';
import { PROTOCOLS } from '../../catalog/plan/catalog.ts';
import { comparedCountOf, isPassing, weakestEvidenceOf } from './evidence.ts';
import type { History } from './history.ts';
import { imagesOf, storesOf, type GroupLayout } from './layout.ts';
import {
  EVIDENCE_LEVELS,
  type CheckedStore,
  type ScenarioResult,
  type StoreSummary,
} from './report.ts';
import type { CheckedApplication } from './subject.ts';
import {
  evidenceGapOf,
  noWritesEvidenceGap,
  workloadRefusalFor,
  supplyWritesAdvice,
} from './unverified.ts';
import { NO_PASSWORD } from './workloads/credentials.ts';
import {
  customResourceStores,
  findDatabases,
  type Database,
  type WorkloadChoice,
} from './workloads/find-databases.ts';
import { writeOutcomes, type ReadComparison } from './write-outcome.ts';

const canLogIn = ({ workload, credentials }: Database) =>
  workload === 'commands' || !PROTOCOLS[workload].needsPassword || credentials !== NO_PASSWORD;

/** From manifests, for `--dry-run`. */
export function plannedStores(subject: CheckedApplication, choice: WorkloadChoice): StoreSummary[] {
  const databases = findDatabases(subject, choice);
  const plain = choice.workload === 'none' ? 'none' : 'files';
  const groups = subject.groups
    .filter(({ isStore }) => isStore)
    .map((group) => {
      const database = databases.find((candidate) => candidate.groups.includes(group.object));
      return {
        object: group.object,
        workload: database && canLogIn(database) ? database.workload : plain,
        images: imagesOf(group),
        ...(database && { credentials: database.credentials }),
      };
    });
  const custom = customResourceStores(subject.objects).map(({ object, workload }) => {
    return { object, workload: choice.workload ?? workload, images: [] };
  });
  return [...groups, ...custom];
}

export interface JudgedRun {
  readonly history: History;
  readonly result: ScenarioResult;
}

export function checkedStores(runs: readonly JudgedRun[]): CheckedStore[] {
  const begun = runs.filter(({ history }) => history.layout.groups.length > 0);
  const main = begun.find(({ history }) => !history.isFromPrevious) ?? begun[0];
  // A store that exists only in the previous version is listed if it is the reason why `upgrade`
  // has not passed.
  const lacking = begun.flatMap(({ history, result }) =>
    storesOf(history.layout).filter(({ object }) =>
      result.stores.some((evidence) => evidence.store === object && !isPassing(evidence)),
    ),
  );
  const groups = [...(main ? storesOf(main.history.layout) : []), ...lacking];
  return groups
    .filter((group, index) => groups.findIndex(({ object }) => object === group.object) === index)
    .map((group) => storeOf(group, begun));
}

/** Returns the error for each member. */
function neverRead(finals: readonly ReadComparison[]): Map<string, string> {
  const read = new Set(finals.flatMap(({ readable }) => readable.map(({ member }) => member)));
  const failed = finals.flatMap(({ unreadable }) => unreadable);
  return new Map(
    failed.flatMap(({ member, error }) => (read.has(member) ? [] : [[member, error]])),
  );
}

function storeOf(group: GroupLayout, all: readonly JudgedRun[]): CheckedStore {
  const { object, images } = group;
  const judged = all.flatMap((run) => {
    const evidence = run.result.stores.find(({ store }) => store === object);
    return evidence ? { ...run, ...evidence } : [];
  });
  // Scenarios that lacked the writes to test this store are left out, so that they do not lower
  // what the other scenarios have verified.
  const untested = judged.filter(
    ({ lacksWrites, result: outcome }) => lacksWrites && outcome.result !== 'failed',
  );
  const runs =
    untested.length < judged.length ? judged.filter((run) => !untested.includes(run)) : judged;
  // A failure may have ended a run before its data was compared, so failed runs count only if all
  // runs have failed.
  const completed = runs.filter(({ result: outcome }) => outcome.result !== 'failed');
  const strongest = EVIDENCE_LEVELS.findLast((kind) => runs.some((run) => run.verified === kind));
  const verified = completed.length > 0 ? weakestEvidenceOf(completed) : (strongest ?? 'nothing');
  const alike = [...completed, ...runs].filter((run) => run.verified === verified);
  const [first] = alike;
  if (verified === 'writes') return { object, images, verified, ...writesOf(group, alike) };
  const workload = all.some(({ history }) => history.comparesFiles) ? 'files' : 'none';
  if (!first) {
    const detail = 'no scenario got as far as the comparison';
    return { object, images, workload, verified, detail };
  }
  const names = completed.filter((run) => run.verified === verified).map((run) => run.result.name);
  const scope = names.length < completed.length ? ` (in ${names.join(', ')})` : '';
  const refusal = workloadRefusalFor(first.history, object);
  if (first.verified !== 'nothing') {
    const open = untested.map(({ result }) => result.name).join(' and ');
    const detail = `${filesText(object, alike)}${scope}${open && `; that does not test ${open}`}${refusal ? `; no writes, because ${refusal}` : ''}`;
    const lacksWrites = completed.length > 0 && strongest !== 'writes';
    const nextStep = `Files do not show that ${object} keeps what clients write. ${supplyWritesAdvice(first.history, object)}`;
    return { object, images, workload, verified, detail, ...(lacksWrites && { nextStep }) };
  }
  const { cause, nextStep, wanted } = (first.lacksWrites ? noWritesEvidenceGap : evidenceGapOf)(
    first.history,
    object,
  );
  const { accepted } = first;
  const remedy = accepted === undefined ? nextStep && { nextStep, wanted } : { accepted };
  return { object, images, workload, verified, detail: `${cause}${scope}`, ...remedy };
}

function filesText(store: string, runs: readonly JudgedRun[]): string {
  const most = (what: Parameters<typeof comparedCountOf>[2]) =>
    Math.max(...runs.map(({ result }) => comparedCountOf(result.compared, store, what)));
  const databases = most('sqlite-databases');
  const rows = most('sqlite-rows');
  const contents =
    rows > 0 ? `integrity, tables and ${countWithNoun(rows, 'row')}` : 'integrity and tables';
  const sqlite =
    databases > 0 ? `, and the ${contents} of ${countWithNoun(databases, 'SQLite database')}` : '';
  return `the presence of ${countWithNoun(most('files'), 'file')} (${formatBytes(most('bytes'))})${sqlite}`;
}

function writesOf({ object, isStore, members: own }: GroupLayout, runs: readonly JudgedRun[]) {
  const read = runs.map(({ history }) => {
    const databases = history.layout.databases.filter(({ groups }) => groups.includes(object));
    const finals = writeOutcomes(history)
      .filter(({ database }) => databases.some(({ name }) => name === database))
      .flatMap(({ final }) => (final?.readable.length ? final : []));
    return { databases, finals };
  });
  const { databases = [], finals = [] } = read[0] ?? {};
  const { workload = '', credentials = '', endpoint } = databases[0] ?? {};
  const members = finals.flatMap(({ readable }) => readable.map(({ member }) => member)).join(', ');
  const unread = neverRead(read.flatMap((entry) => entry.finals));
  const how =
    databases.length > 1
      ? `${members} are separate servers, and each was written to and read on its own`
      : `written to ${endpoint}, and read from ${members}`;
  const detail = [
    workload === 'commands' ? 'written and read with your commands' : how,
    ...[...unread].map(([member, error]) => `${member} could not be read: ${error}`),
  ].join('; ');
  // If a member could be read before the fault, `read-fails` reports it instead.
  const readAtFirst = read.flatMap((entry) => entry.databases).flatMap((entry) => entry.members);
  const unreadMembers = own
    .map(({ name }) => name)
    .filter((name) => isStore && unread.has(name) && !readAtFirst.includes(name));
  return { workload, credentials, detail, ...(unreadMembers.length > 0 && { unreadMembers }) };
}
