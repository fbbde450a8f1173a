// Finds databases and applications whose new version cannot simply open the data of the old one.
import type { Container } from '../../../api/generated/types.ts';
import { entryOf } from '../../../catalog/plan/catalog.ts';
import type { Database, Versions } from '../../../catalog/plan/database.ts';
import { imageNameOf } from '../../../catalog/plan/image.ts';
import { holds, operatedVersionOf } from '../../../catalog/plan/operated-store.ts';
import { REJECTS } from '../../../catalog/plan/operator.ts';
import {
  judgeImages,
  judgeVersions,
  versionTexts,
  type Verdict,
} from '../../../catalog/plan/versions.ts';
import type { Change, Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { heirsOf, type Heir } from '../kept-files.ts';
import { operatedChanges, type OperatedChange } from '../operated-changes.ts';
import { nextContainer } from '../successors.ts';
import { allContainers, containersOn } from '../workload.ts';

export const majorVersion: Rule = (change) => {
  // A sidecar often has the image of the database too.
  const onDisks = heirsOf(change).flatMap((heirs) => heirs.flatMap(problemOf).slice(0, 1));
  // Several workloads of an application use one database.
  const said = new Set(onDisks.map(({ message }) => message));
  const elsewhere = containersIn(change, migratesDatabase)
    .flatMap(problemOf)
    .filter(({ message }) => !said.has(message) && said.add(message));
  const operated = operatedChanges(change).flatMap((pair) => operatedProblem(pair, change) ?? []);
  // The previous version lacks its PVC if it was rendered with values that were renamed since.
  const doubtful = containersIn(change, gainsDisk)
    .flatMap(problemOf)
    .filter(({ severity }) => severity === 'error')
    .map((problem): Problem => ({
      ...problem,
      severity: 'warning',
      message: `${problem.message} ${IF_PERSISTENT}`,
    }));
  return [...onDisks, ...elsewhere, ...doubtful, ...operated];
};

const IF_PERSISTENT =
  'With these values the previous version has no PVC, so this applies only if the installed one has.';

const migratesDatabase = ({ old }: Heir) => entryOf(old.container)?.application === 'with-database';

const gainsDisk = (heir: Heir) =>
  heir.old.workload.disks.length === 0 &&
  containersOn(heir.next.workload, heir.next.workload.disks).includes(heir.next.container) &&
  !migratesDatabase(heir);

/** Pairs the containers of the workloads that keep their names, whether or not they have a PVC. */
function containersIn({ before, after }: Change, isWanted: (heir: Heir) => boolean): Heir[] {
  const heirs = [...before.workloads].flatMap(([identity, workload]) => {
    const next = after.workloads.get(identity);
    return (workload.pod.containers ?? []).flatMap((container) => {
      const heir = next && nextContainer(container, next);
      if (!next || !heir) return [];
      return {
        old: { container, workload, application: before },
        next: { container: heir, workload: next, application: after },
      };
    });
  });
  return heirs.filter(isWanted);
}

function problemOf({ old, next }: Heir): Problem[] {
  const [source, target] = [entryOf(old.container), entryOf(next.container)];
  if (!source || !target) return [];
  const found = judgeImages(
    { database: source, image: old.container.image },
    { database: target, image: next.container.image },
  );
  // An application migrates its data with every release, so that is no news.
  if (!found || (target.application && found.kind === 'one-way')) return [];
  const converter =
    found.kind === 'downgrade'
      ? undefined
      : allContainers(next.workload).find((one) => converts(one, target));
  const but = converter && found.isCertain ? ` Container ${converter.name} may convert it.` : '';
  const keep = `To upgrade the rest now, keep the image at ${old.container.image}.`;
  const advice =
    source === target
      ? adviceFor(found, target.versions)
      : 'Copy the data with a dump or by replication.';
  return [
    {
      severity: found.isCertain && !converter ? 'error' : 'warning',
      object: next.workload.object,
      message: `${found.change}, which ${found.effect}.${but}`,
      steps: [{ how: keep }, { how: advice }],
      scenarios: ['upgrade'],
    },
  ];
}

const adviceFor = ({ kind }: Verdict, versions: Versions | undefined) =>
  kind === 'downgrade' || !versions
    ? 'Only a dump or a backup can take the data back.'
    : versions.advice;

function converts(container: Container, { versions }: Database): boolean {
  const { command = [], args = [], env = [] } = container;
  const switches = env.filter(({ value }) => value !== 'false').map(({ name }) => name);
  const words = [imageNameOf(container), ...command, ...args, ...switches];
  return words.some((word) => versions?.converter?.test(word));
}

function operatedProblem(pair: OperatedChange, change: Change): Problem | undefined {
  const { database, operator, old, next } = pair;
  const { versions } = database;
  const [from, to] = [operatedVersionOf(old, pair), operatedVersionOf(next, pair)];
  const verdict = versions && from && to && judgeVersions(versions, from, to);
  if (!versions || !from || !to || !verdict) return undefined;
  const [fromText, toText] = versionTexts(versions, from, to);
  const what = `${database.name} changes from ${fromText} to ${toText}`;
  const keep = { how: `To upgrade the rest now, keep the version at ${fromText}.` };
  if (!operator) {
    const steps = [keep, { how: 'Look up whether its operator can carry out this change.' }];
    return {
      severity: 'warning',
      object: next,
      message: `${what}, which ${verdict.effect}.`,
      steps,
    };
  }
  const own = verdict.kind === 'downgrade' ? operator.onDowngrade : operator.onUpgrade;
  const reaction = own ?? (operator.guardsVersion && verdict.isCertain ? REJECTS : undefined);
  const advice = { how: reaction?.advice ?? operatedAdvice(pair, verdict) };
  const found = { object: next, steps: [keep, advice] };
  if (reaction) {
    const message = `${what}. ${operator.name} ${reaction.effect}.`;
    return { ...found, severity: reaction.severity, message };
  }
  const help = verdict.isCertain ? helpFor(pair, verdict, change) : undefined;
  const alone = verdict.isCertain ? ` ${operator.name} only replaces the image.` : '';
  return {
    ...found,
    severity: verdict.isCertain && help === undefined ? 'error' : 'warning',
    message: `${what}, which ${verdict.effect}.${help ?? alone}`,
  };
}

function operatedAdvice({ database, operator }: OperatedChange, verdict: Verdict): string {
  if (verdict.kind === 'downgrade' || !operator?.upgradeKind)
    return adviceFor(verdict, database.versions);
  return `Convert the files with a ${operator.upgradeKind} first, and change the version when it has finished.`;
}

/** What in the manifests may get the data ready for the new version. */
function helpFor({ operator, old }: OperatedChange, { kind }: Verdict, { before, after }: Change) {
  const { name, prepares, upgradeKind } = operator ?? {};
  if (kind === 'unprepared' && prepares && holds(prepares, old))
    return ` ${name} was told to prepare it.`;
  const objects =
    kind === 'incompatible' ? [...before.objects.values(), ...after.objects.values()] : [];
  const hasUpgrade = objects.some((object) => object.kind === upgradeKind);
  return hasUpgrade ? ` The ${upgradeKind} must have finished before.` : undefined;
}
