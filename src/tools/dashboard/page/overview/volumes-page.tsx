// Lists all volumes with their owner, age and size, orphaned ones first.
import type { VolumeRow } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { currentFilter, linkTo, refOf, routeOf } from '../navigation.ts';
import { ActionButton } from '../parts/action-dialog.tsx';
import { ClaimButtons } from '../parts/claim-buttons.tsx';
import { Age, Failure, VolumeUsageBar, HIGH_PERCENT, TruncatedListNote } from '../parts/marks.tsx';
import { bytesText, countWithNoun } from '../words.ts';
import { Snapshots } from './snapshots.tsx';

export function VolumesPage() {
  const { data, error } = useTopic('volumes', currentFilter());
  const { rows = [] } = data ?? {};
  const left = rows.filter(({ isLeft }) => isLeft);
  const bytes = left.reduce((sum, { capacityBytes }) => sum + capacityBytes, 0);
  const high = rows.filter(({ full = 0 }) => full >= HIGH_PERCENT);
  const verdicts = [
    high.length > 0 && `${countWithNoun(high.length, 'volume')} full or almost full`,
    left.length > 0 && `${countWithNoun(left.length, 'volume')} unused, ${bytesText(bytes)}`,
  ].filter(Boolean);
  return (
    <>
      <h1>
        {verdicts.join('; ') || (data ? 'There are no unused volumes' : 'Volumes')}
        <TruncatedListNote list={data} />
      </h1>
      <Failure error={error} />
      <Table title="Unused" rows={left} />
      <Table title="In use" rows={rows.slice(left.length)} />
      <Snapshots />
    </>
  );
}

function Table({ title, rows }: { title: string; rows: readonly VolumeRow[] }) {
  if (rows.length === 0) return null;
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
  const { name, namespace, whose, set, createdMs, isLeft } = row;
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
          {isLeft && (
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
