// Generates the reference page of the catalog from its entries.
import { test } from 'vitest';
import { CATALOG } from '../../src/tools/catalog/plan/catalog.ts';
import type { Database, VersionRules } from '../../src/tools/catalog/plan/database.ts';
import {
  EPHEMERAL_RESOURCES,
  type EphemeralResource,
} from '../../src/tools/catalog/plan/ephemeral-resources.ts';
import {
  OPERATOR_REJECTS,
  type Condition,
  type Operator,
  type OperatorReaction,
} from '../../src/tools/catalog/plan/operator.ts';
import { code, escaped, expectPage, table } from './markdown.ts';

const INTRODUCTION = `\`ordinal lint\`, \`check\` and \`why\` share one catalog of
databases, which are recognized by the names of their images. See [Maturity](../maturity.md) for the origin of these facts.
The repository's \`docs/contributing/tool-recipes.md\` describes how to add one.`;

const VERSIONS = `The rule \`major-version\` reads the version from the tag. A _series_ is a major version, or a
minor one where the table says so. Going back to an earlier series is an error, and a permitted step
forward is a warning, except for the applications at the end of the table. A short tag such as
\`mysql:8\` or \`latest\` stands for the newest release; on the old side, it gives an error only if
every release that it may have stood for does. A series after the last one that the table lists
gets a warning, because it may need steps that the catalog does not know.

If a database needs a quorum, losing half of its members or more is an error (\`members-removed\`).`;

const DIRECTORIES = `A command notices that a database is [outside its PVC](deletions.md#a-database-outside-its-pvc), and asks before it
stops the pod, only if it knows the data directory. The table has that of the official image. Where
it has none, the directory depends on settings, so a command can at most guess and warn. A backup
[stops no pod whose PVCs are empty](backup.md#empty-volumes), whatever the program, and is partial
if it lacks a database that always writes files.

The official ZooKeeper also keeps its transaction log in \`/datalog\`, unless it has your own \`zoo.cfg\`. A config
server of MongoDB uses \`/data/configdb\`. For \`postgres:latest\`, the directory of version 18 is a guess.`;

const FAMILIES = `The rule \`image-replaced\` tells the official images from Docker's hardened ones and those of Bitnami, Red Hat, Percona,
Zalando (Spilo) and Crunchy Data. A change of family is an error if the new image looks for the
files elsewhere on the volume, or lacks the configuration that Bitnami's PostgreSQL keeps outside
them. Otherwise it is a warning. An image of the same name from an unknown registry counts as a
copy.

The rule also warns if the tags of PostgreSQL show another distribution or release, such as
\`16-bullseye\` and \`16-bookworm\`. Another C library may sort text differently, so the indexes have
to be rebuilt. A tag that names no release of Debian counts as equal to any.`;

const OPERATORS = `The tables describe operators with their default settings. Where no reaction to a version is
listed, the operator only replaces the image, and the table above applies. Removing a resource is an
error (\`database-removed\`) if its PVCs are deleted, if a remaining workload used it, or if a resource
with another name takes its place. For the resources of other operators, a change of the version is
a warning, and their storage is not examined.`;

const OPENS = {
  none: 'No later series',
  prepared: 'The next series, after a preparation',
  next: 'The next series',
  any: 'Any later series',
};

function opensText(versions: VersionRules | undefined): string {
  if (!versions) return 'Not examined';
  const { opens, series, digits, longerFrom, oldestOpened = {}, opensFilesOf = {} } = versions;
  const which =
    series && opens !== 'any' ? ` (${series.join(', ')})` : digits === 2 ? ' (minor versions)' : '';
  return [
    `${OPENS[opens]}${which}`,
    ...(longerFrom ? [`since ${longerFrom}, each patch is a series`] : []),
    ...Object.entries(oldestOpened).map(([major, oldest]) => `version ${major} needs ${oldest}`),
    ...Object.entries(opensFilesOf).map(([name, newest]) =>
      newest === '0'
        ? `it opens no files of ${name}`
        : `it opens the files of ${name} up to ${newest}`,
    ),
  ].join('; ');
}

function rowOf({ name, versions, members, protocol }: Database): string[] {
  const quorum = members?.quorum === true ? 'Yes' : members?.quorum ? 'If configured' : '';
  return [name, opensText(versions), quorum, protocol ? code(protocol.name) : ''];
}

/** Every major version that an image has had, and 0 for an unknown one. */
const MAJORS = Array.from({ length: 19 }, (_, major) => major);

function protectionRowOf({ name, files, savesOnStop }: Database): string[] {
  const { official, ...others } = files?.directories ?? {};
  const paths = typeof official === 'function' ? MAJORS.map(official) : [official];
  const known = [...new Set(paths.filter((path) => path !== undefined))].map(code);
  const writes = files?.alwaysWrites ? 'Always' : savesOnStop ? 'At the latest when it stops' : '';
  const directory = known.length > 1 ? `${known.join(' or ')}, by version` : known[0];
  return [name, directory ?? 'Not protected', Object.keys(others).join(', '), writes];
}

const CHANGES = {
  shrinks: 'A smaller',
  changes: 'Another',
  'is-removed': 'A removed',
  'loses-majority': 'A halved',
  falls: 'A lower',
};

const conditionText = ({ fields, value }: Condition) =>
  `${fields.map(code).join(' or ')} matches ${code(value.source)}`;

function deletionText({ deletesClaims }: Operator): string {
  if (typeof deletesClaims === 'boolean')
    return `The PVCs are ${deletesClaims ? 'deleted with' : 'kept without'} the resource.`;
  const when =
    'if' in deletesClaims
      ? `if ${conditionText(deletesClaims.if)}`
      : `unless ${conditionText(deletesClaims.unless)}`;
  return `The PVCs are deleted with the resource ${when}.`;
}

function ephemeralRowOf({ kinds, when }: EphemeralResource): string[] {
  const text =
    'none' in when
      ? `It has none of ${when.none.map(code).join(', ')}`
      : 'emptyDirIn' in when
        ? `${code(when.emptyDirIn)} has an \`emptyDir\` and no \`persistentVolumeClaim\``
        : conditionText(when);
  return [kinds.join(', '), text];
}

function sectionOf(operator: Operator): string[] {
  const row = (change: string, reaction: (OperatorReaction & { needsOne?: true }) | undefined) => {
    if (!reaction) return [];
    const finding = `${reaction.severity}${reaction.needsOne ? '; error if none stays' : ''}`;
    return [[change, `It ${escaped(reaction.effect)}.`, finding]];
  };
  const rows = [
    ...row('A later major version', operator.onUpgrade),
    ...(operator.oldestUpgradeTarget
      ? row(`A later major version before ${operator.oldestUpgradeTarget}`, OPERATOR_REJECTS)
      : []),
    ...row('A version that cannot open the files', operator.guardsVersion && OPERATOR_REJECTS),
    ...row('An earlier version', operator.onDowngrade),
    ...operator.changes.flatMap((rule) =>
      row(`${CHANGES[rule.when]} ${rule.fields.map(code).join(', ')}`, rule),
    ),
  ];
  const version = operator.version
    ? `The version is in ${operator.version.map(code).join(' or ')}. `
    : '';
  return [
    `### ${operator.kind}`,
    `${version}${deletionText(operator)}`,
    ...(rows.length > 0 ? [table(['Change', `What ${operator.name} does`, 'Finding'], rows)] : []),
  ];
}

test('the reference of the catalog is up to date', async () => {
  await expectPage('docs/reference/databases.md', [
    '# Known databases',
    INTRODUCTION,
    '## Versions and quorums',
    VERSIONS,
    table(
      ['Database', 'What opens its files', 'Quorum', 'Workload of `check`'],
      CATALOG.map(rowOf),
    ),
    '## Data directories',
    DIRECTORIES,
    table(
      ['Database', 'Official image', 'Other protected images', 'Writes files'],
      CATALOG.filter(({ application }) => !application).map(protectionRowOf),
    ),
    'Each directory was read in a file of a repository on GitHub.',
    table(
      ['Database', 'Image', 'Repository', 'File'],
      CATALOG.flatMap(({ name, files: { sources = {} } = {} }) =>
        Object.entries(sources).map(([family, source]) => [name, family, ...source.map(code)]),
      ),
    ),
    '## Image families',
    FAMILIES,
    '## Custom resources without storage',
    'The rule `data-not-on-pvc` reports these resources, whose data is deleted with their pods.',
    table(['Kind', 'When'], EPHEMERAL_RESOURCES.map(ephemeralRowOf)),
    '## Databases in custom resources',
    OPERATORS,
    ...CATALOG.flatMap(({ operators = [] }) => operators.flatMap(sectionOf)),
  ]);
});
