// The overview of all sets, unhealthy ones first, each with a one-line reason.
import type { CompactCard, OverviewRow } from '../../protocol.ts';
import { searchRows } from '../../search-rows.ts';
import { chosenNamespace, linkTo, searchQuery, routeOf } from '../navigation.ts';
import { Age, CommandLine, StatusBadge } from '../parts/marks.tsx';
import { countWithNoun } from '../words.ts';
import { LongList } from './long-list.tsx';
import { Meters } from './meters.tsx';
import { isSet, keyOf, sortedOverview, TONE_ORDER } from './rows.ts';

/**
 * The longest list below which the meters are placed. Below a longer one, they would be out of
 * sight.
 */
const SHORT_LIST_MAX = 8;

export function OverviewPage() {
  const { rows: everywhere, isComplete } = sortedOverview.value;
  const chosen = chosenNamespace.value;
  const all =
    chosen === '' ? everywhere : everywhere.filter(({ namespace }) => namespace === chosen);
  const { exact, others: rows } = searchRows(all, searchQuery.value);
  const isSearch = searchQuery.value.trim() !== '';
  const troubled = rows.filter(({ tone }) => TONE_ORDER[tone] < TONE_ORDER.ok);
  const well = rows.slice(troubled.length);
  const list = (label: string, items: readonly OverviewRow[]) =>
    items.length > 0 && (
      <LongList key={label} {...{ label, items, keyOf }} draw={(row) => <SetRow row={row} />} />
    );
  const parts = [
    list('Healthy workloads', well),
    isComplete && chosen === '' && <Meters key="meters" />,
  ];
  const pods = all.reduce((sum, { ready }) => sum + ready, 0);
  return (
    <>
      <h1 aria-live="polite">
        {headline(all, isComplete)}
        {all.length > 0 && (
          <small aria-live="off">
            {' '}
            {countWithNoun(all.length, 'workload')}, {countWithNoun(pods, 'pod')} ready
          </small>
        )}
      </h1>
      {isComplete && all.length === 0 && <Beginning />}
      {all.length > 0 && isSearch && <p class="soft">{matchText(exact.length + rows.length)}</p>}
      {list('Workloads with this name', exact)}
      {list('Workloads with pending work or problems', troubled)}
      {well.length > SHORT_LIST_MAX ? parts.toReversed() : parts}
    </>
  );
}

const matchText = (count: number) =>
  count === 0
    ? 'No workload matches the search.'
    : `The search finds ${countWithNoun(count, 'workload')}.`;

function headline(rows: readonly OverviewRow[], isComplete: boolean): string {
  const count = (tone: string) => rows.filter((row) => row.tone === tone).length;
  const bad = count('bad');
  const waiting = count('wait');
  if (!isComplete) return 'Reading the cluster…';
  if (bad > 0) return bad === 1 ? '1 workload needs attention' : `${bad} workloads need attention`;
  if (waiting > 0)
    return waiting === 1 ? '1 workload is in progress' : `${waiting} workloads are in progress`;
  return rows.length === 0 ? 'There are no workloads yet' : 'All workloads are healthy';
}

function Beginning() {
  return (
    <section class="card stack">
      <p>
        <a href={linkTo('plan')}>Drop a manifest</a> to preview and apply it. This command writes an
        example with three replicas:
      </p>
      <CommandLine text="ordinal example web >web.yaml" />
    </section>
  );
}

/** A longer name takes room from the reason. */
const SHORT_NAME_MAX = 22;

const WORDS = { bad: 'needs attention', wait: 'in progress', ok: 'healthy', rest: 'inactive' };

function SetRow({ row }: { row: OverviewRow }) {
  const { name, namespace, kind, tone, line, sinceMs, minis, more, ready, wanted } = row;
  return (
    <a
      class={name.length > SHORT_NAME_MAX ? 'set long' : 'set'}
      href={linkTo(...routeOf(row))}
      data-stop
    >
      <span class="who">
        <b title={name}>{name}</b>
        <span class="soft">
          {namespace} · {kind}
        </span>
      </span>
      <span class="line" title={line}>
        <StatusBadge tone={tone}>{WORDS[tone]}</StatusBadge> {line}
        {sinceMs !== undefined && [', for ', <Age key="age" sinceMs={sinceMs} />]}
      </span>
      <span class="minis">
        {minis.map((mini) => (
          <MiniBox key={mini.ordinal} mini={mini} />
        ))}
        {more > 0 && <span class="soft">+{more}</span>}
        {!isSet(row) && wanted > 1 && (
          <span class="soft">
            {ready} of {wanted}, interchangeable
          </span>
        )}
      </span>
    </a>
  );
}

function MiniBox({ mini: { ordinal, tone, full } }: { mini: CompactCard }) {
  const label = `member ${ordinal}: ${WORDS[tone]}${full === undefined ? '' : `, ${full} % full`}`;
  return (
    <i
      class={`mini ${tone}`}
      role="img"
      aria-label={label}
      title={label}
      style={{ '--full': `${full ?? 0}%` }}
    >
      {ordinal}
    </i>
  );
}
