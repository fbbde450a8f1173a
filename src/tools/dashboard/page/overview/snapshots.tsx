// The VolumeSnapshots, which can be restored as new PVCs or deleted.
import type { SnapshotRow } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { currentFilter, refOf, routeOf } from '../navigation.ts';
import { ActionButton } from '../parts/action-dialog.tsx';
import { Age, TruncatedListNote } from '../parts/marks.tsx';
import { bytesText } from '../words.ts';

export function Snapshots() {
  const { data } = useTopic('snapshots', currentFilter());
  if (!data || data.total === 0) return null;
  return (
    <section class="card" aria-label="Snapshots">
      <h2>
        Snapshots
        <TruncatedListNote list={data} />
      </h2>
      <table class="volumes">
        <thead>
          <tr>
            {['Snapshot', 'Source', 'Age', 'Size', 'Actions'].map((head) => (
              <th key={head}>{head}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {data.rows.map((row) => (
            <Snapshot key={routeOf(row).join('/')} row={row} />
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Snapshot({ row }: { row: SnapshotRow }) {
  const { name, namespace, claim, createdMs, sizeBytes, problem } = row;
  const target = refOf(row);
  return (
    <tr>
      <th scope="row" class="who">
        <b>{name}</b>
        <span class="soft">{namespace}</span>
      </th>
      <td>{claim ?? 'a VolumeSnapshotContent'}</td>
      <td>{createdMs !== undefined && <Age sinceMs={createdMs} />}</td>
      <td>{problem ?? bytesText(sizeBytes)}</td>
      <td>
        <span class="tools">
          {problem === undefined && (
            <ActionButton
              action={{ type: 'restoreSnapshot', target, value: `${name}-restored` }}
              title={`Restore ${name} as a new PVC`}
              verb="Restore"
              fields={{ value: 'Name of the new PVC' }}
            />
          )}
          <ActionButton
            action={{ type: 'discard', target }}
            title={`Delete the snapshot ${name}`}
            verb="Delete"
            confirm={name}
          />
        </span>
      </td>
    </tr>
  );
}
