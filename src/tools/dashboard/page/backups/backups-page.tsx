// The backups in a location, and the buttons that restore one of them.
import { useState } from 'preact/hooks';
import type { BackupRow } from '../../action-protocol.ts';
import type { Ref } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { ActionButton } from '../parts/action-dialog.tsx';
import { Age, Failure, StatusBadge, TruncatedListNote } from '../parts/marks.tsx';
import { bytesText, capitalize } from '../words.ts';
import { backupLocation, chooseBackupLocation } from './backup-location.ts';
import { isUnderWay } from './job-list.tsx';

export function BackupsPage({ namespace }: { namespace: string }) {
  return (
    <>
      <h1>
        Backups <small>to take one, open a set</small>
      </h1>
      <Backups namespace={namespace} />
    </>
  );
}

interface Props {
  readonly namespace: string;
  /** Limits the list to the backups that contain this set. */
  readonly set?: Ref;
  /** That set does not exist. */
  readonly isGone?: boolean;
}

const HEADS = ['Backup', 'Contents', 'Size', 'State', 'Verification', 'Actions'];

export function Backups(props: Props) {
  const { namespace, set } = props;
  const [asked, setAsked] = useState(0);
  const { data: jobs } = useTopic('jobs', {});
  const location = backupLocation.value;
  // A job that ends may have added a backup.
  const round = `${asked} ${jobs
    ?.filter((job) => !isUnderWay(job))
    .map(({ id }) => id)
    .join()}`;
  const { data, error, isStale } = useTopic(
    'backups',
    jobs && { location, namespace, round, ...(set && { set }) },
  );
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    chooseBackupLocation(
      (event.currentTarget as HTMLFormElement).querySelector('input')?.value ?? '',
    );
    setAsked(asked + 1);
  };
  return (
    <section class="card stack" aria-label="Backups">
      <form class="location" onSubmit={submit}>
        <label class="field">
          Location (a file, a directory, s3://bucket/prefix or restic:…)
          <input key={location} type="text" defaultValue={location} spellcheck={false} />
        </label>
        <button>List backups</button>
      </form>
      {isStale && <p class="soft">Reading the location…</p>}
      {!isStale && <Failure error={error && capitalize(error)} />}
      {!isStale && data && (
        <>
          <h2>
            Newest first
            <TruncatedListNote list={data} rest="open a set to see its own" />
          </h2>
          {data.warnings && <p class="warning">{data.warnings}</p>}
          <table class="labelled">
            <thead>
              <tr>
                {HEADS.map((head) => (
                  <th key={head}>{head}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {data.rows.map((row) => (
                <Backup key={row.name} row={row} {...props} />
              ))}
            </tbody>
          </table>
        </>
      )}
    </section>
  );
}

function Backup({ row, ...props }: Props & { row: BackupRow }) {
  const { name, createdMs, contents, bytes, state, verification, remarks } = row;
  const tone = state === 'complete' ? 'ok' : state === 'damaged' ? 'bad' : 'wait';
  return (
    <tr>
      <th scope="row" class="who">
        {createdMs !== undefined && (
          <b>
            {new Date(createdMs).toLocaleString('sv')}{' '}
            <span class="soft">
              <Age sinceMs={createdMs} /> ago
            </span>
          </b>
        )}
        <span class="soft">{name}</span>
      </th>
      <td data-label="Contents">{contents}</td>
      <td data-label="Size">{bytesText(bytes)}</td>
      <td data-label="State">
        <span>
          <StatusBadge tone={tone}>{state}</StatusBadge> {remarks.join('; ')}
        </span>
      </td>
      <td data-label="Verification">{verification === 'none' ? 'not verified' : verification}</td>
      <td data-label="Actions">
        {contents !== undefined && <RestoreButtons row={row} {...props} />}
      </td>
    </tr>
  );
}

const CHOICES = {
  identity: 'File with the key of an encrypted backup (--identity)',
  suspend: 'Suspend Flux, Argo CD or an operator if necessary (--suspend)',
  allowFailed: 'Restore even if its verification has failed (--allow-failed)',
  mayReachOriginal: 'Restore even if the result can reach the original (--may-reach-original)',
};

function RestoreButtons({ row, namespace, set, isGone }: Props & { row: BackupRow }) {
  const { source: value } = row;
  const target = set ?? row.set ?? { kind: '', namespace, name: '' };
  const { name } = target;
  return (
    <span class="tools">
      {(set ? isGone : row.isGone) && (
        <ActionButton
          action={{ type: 'restoreMissing', target, value }}
          title={`Restore ${name || row.contents}`}
          verb="Restore"
          choices={CHOICES}
        />
      )}
      {name !== '' && (
        <ActionButton
          action={{ type: 'restoreInPlace', target, value }}
          title={`Replace the data of ${name}`}
          verb="Restore in place"
          choices={{
            previousTo: 'Another location for the replaced data (--previous-to)',
            ...CHOICES,
          }}
          confirm={name}
        />
      )}
      {name !== '' && (
        <ActionButton
          action={{ type: 'restore', target, value, other: `${name}-copy` }}
          title={`Restore a backup as a copy of ${name}`}
          verb="Restore as a copy"
          fields={{ other: 'Name of the copy' }}
          choices={{
            newNamespace: 'A new namespace in which the copy is isolated (--new-namespace)',
            ...CHOICES,
          }}
        />
      )}
    </span>
  );
}
