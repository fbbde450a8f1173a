// Lists all volumes with their owner, age and size, orphaned ones first.
import type { VolumeRow } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { currentFilter, linkTo, refOf, routeOf, searchQuery } from '../navigation.ts';
import { ActionButton } from '../parts/action-dialog.tsx';
import { ClaimButtons } from '../parts/claim-buttons.tsx';
import { Age, Failure, VolumeUsageBar, TruncatedListNote } from '../parts/marks.tsx';
import { bytesText, countWithNoun } from '../words.ts';
import { Snapshots } from './snapshots.tsx';

const TITLES = { unused: 'Unused', kept: 'Not mounted, but kept', used: 'In use' };

export function VolumesPage() {
  const { data, error } = useTopic('volumes', currentFilter());
  const { rows = [], unused, nearlyFull = 0, unknown } = data ?? {};
  const verdicts = [
    nearlyFull > 0 && `${countWithNoun(nearlyFull, 'volume')} full or almost full`,
    unused?.count && `${countWithNoun(unused.count, 'volume')} unused, ${bytesText(unused.bytes)}`,
  ].filter(Boolean);
  return (
    <>
      <h1>
        {verdicts.join('; ') || (data && !unknown ? 'There are no unused volumes' : 'Volumes')}
        <TruncatedListNote list={data} />
      </h1>
      <Failure error={error} />
      {unknown && <p class="soft">{unknown}</p>}
      {data?.total === 0 && searchQuery.value !== '' && (
        <p class="soft">No volume matches the search.</p>
      )}
      {[...new Set(rows.map(({ use }) => use))].map((use) => (
        <Table key={use} title={TITLES[use]} rows={rows.filter((row) => row.use === use)} />
      ))}
      <Snapshots />
    </>
  );
}

function Table({ title, rows }: { title: string; rows: readonly VolumeRow[] }) {
  return (
    <section class="card">
      <h2>{title}</h2>
      <table class="volumes">
        <thead>
          <tr>
            {['Volume', 'Usage', 'Age', 'Size', 'Actions'].map((head) => (
              <th key={head}>{head}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <Volume key={routeOf(row).join('/')} row={row} />
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Volume({ row }: { row: VolumeRow }) {
  const { name, namespace, whose, set, createdMs, canDelete } = row;
  return (
    <tr>
      <th scope="row" class="who">
        <b>{name}</b>
        <span class="soft">{namespace || 'PersistentVolume'}</span>
      </th>
      <td>{set ? <a href={linkTo(...routeOf(set))}>{whose}</a> : whose}</td>
      <td>{createdMs !== undefined && <Age sinceMs={createdMs} />}</td>
      <td>
        <VolumeUsageBar claim={row} />
      </td>
      <td>
        <span class="tools">
          {namespace !== '' && <ClaimButtons claim={row} namespace={namespace} />}
          {canDelete && (
            <ActionButton
              action={{ type: 'discard', target: refOf(row) }}
              title={`Delete ${name}`}
              verb="Delete"
              confirm={name}
            />
          )}
        </span>
      </td>
    </tr>
  );
}
