// Finds databases whose new version cannot simply open the files of the old one.
import type { Container } from '../../../api/generated/types.ts';
import type { Rule } from '../change.ts';
import { databaseOf, imageNameOf, seriesOf, type Database } from '../databases.ts';
import type { Problem } from '../finding.ts';
import { nextContainer, successionsOf } from '../successors.ts';
import { allContainers, containersOn, type Workload } from '../workload.ts';

type Series = readonly number[];

export const majorVersion: Rule = (change) =>
  successionsOf(change).flatMap(({ old, next }) => {
    if (!next) return [];
    // A sidecar often has the image of the database too.
    const problems = containersOn(old, old.disks).flatMap((one) => problemOf(one, next) ?? []);
    return problems.slice(0, 1);
  });

function problemOf(old: Container, workload: Workload): Problem | undefined {
  const next = nextContainer(old, workload);
  const database = databaseOf(old);
  if (!next || !database || databaseOf(next) !== database) return undefined;
  const [from, to] = [seriesOf(old, database), seriesOf(next, database)];
  if (!from || !to || compare(from, to) === 0) return undefined;
  const { effect, isCertain } = verdictOf(database, from, to);
  const converter = allContainers(workload).find(convertsFiles);
  const but = converter && isCertain ? ` Container ${converter.name} may convert them.` : '';
  const isError = isCertain && !converter;
  const advice = compare(from, to) > 0 ? 'Only a dump can take the data back.' : database.advice;
  return {
    severity: isError ? 'error' : 'warning',
    object: workload.object,
    message: `${database.name} changes from ${from.join('.')} to ${to.join('.')}, which ${effect}.${but}`,
    steps: [{ how: `To upgrade the rest now, keep the image at ${old.image}.` }, { how: advice }],
    scenarios: ['upgrade'],
  };
}

function verdictOf(database: Database, from: Series, to: Series) {
  const { opens } = database;
  if (compare(from, to) > 0 || opens === 'none') {
    return { effect: 'cannot open the existing files', isCertain: true };
  }
  if (opens !== 'any' && skipsSeries(database, from, to)) {
    return { effect: 'skips a series and cannot open the existing files', isCertain: true };
  }
  if (opens === 'prepared') {
    // The releases between two series need no more than the series before them.
    const isCertain = database.series?.includes(to.join('.')) === true;
    return { effect: 'opens the existing files only if they were prepared', isCertain };
  }
  return { effect: 'may convert the existing files, with no way back', isCertain: false };
}

function skipsSeries({ series }: Database, from: Series, to: Series): boolean {
  const following = [...from.slice(0, -1), (from.at(-1) ?? 0) + 1];
  const known = series?.map((text) => text.split('.').map(Number));
  // Nobody knows which minor version is the last of its major version.
  const stops = known ?? (from.length === 1 || from[0] === to[0] ? [following] : []);
  return stops.some((stop) => compare(from, stop) < 0 && compare(stop, to) < 0);
}

const compare = ([major = 0, minor = 0]: Series, [otherMajor = 0, otherMinor = 0]: Series) =>
  major - otherMajor || minor - otherMinor;

function convertsFiles(container: Container): boolean {
  const { command = [], args = [], env = [] } = container;
  const switches = env.filter(({ value }) => value !== 'false').map(({ name }) => name);
  const words = [imageNameOf(container), ...command, ...args, ...switches];
  return words.some((word) => /pg_upgrade|pgautoupgrade|dumpless.upgrade/i.test(word));
}
