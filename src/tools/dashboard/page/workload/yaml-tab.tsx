// An object as YAML. An edit must pass a server-side dry run before it can be saved.
import { useState } from 'preact/hooks';
import type { Ref, WorkloadView } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { refOf } from '../navigation.ts';
import { Failure } from '../parts/marks.tsx';
import { drafts, keepDraft } from '../plan/drafts.ts';
import { ManifestEditor } from '../plan/manifest-editor.tsx';

export function YamlTab({ view }: { view: WorkloadView }) {
  const { namespace } = view;
  const parts = view.members.flatMap(({ name, hasPod, claims }) => [
    ...(hasPod ? [`Pod/${name}`] : []),
    ...claims.map((claim) => `PersistentVolumeClaim/${claim.name}`),
  ]);
  const own = `${view.kind}/${view.name}`;
  const [chosen, setChosen] = useState(own);
  const [round, setRound] = useState(0);
  const [kind = '', name = ''] = chosen.split('/');
  const place = `${namespace}/${chosen}`;
  const again = () => {
    drafts.delete(place);
    setRound(round + 1);
  };
  return (
    <>
      <span class="tools">
        <select
          aria-label="Object"
          value={chosen}
          onChange={({ currentTarget }) => setChosen(currentTarget.value)}
        >
          {[...new Set([own, ...parts, chosen])].map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
        <button onClick={again}>Reload</button>
      </span>
      <Edit
        key={`${chosen} ${round}`}
        target={refOf({ kind, namespace, name })}
        place={place}
        onSaved={again}
      />
    </>
  );
}

function Edit({ target, place, onSaved }: { target: Ref; place: string; onSaved: () => void }) {
  const [draft] = useState(drafts.get(place));
  const { data, error } = useTopic('yaml', { ...target, asManifest: false });
  const before = draft?.before ?? data;
  if (before === undefined) return <Failure error={error} />;
  return (
    <ManifestEditor
      initial={draft?.text ?? before}
      onChange={(text) => keepDraft(place, { text, before })}
      actionOf={(value) =>
        value === before ? undefined : { type: 'edit', target, value, other: before }
      }
      hint="Edit the YAML. The API server validates your change, and you see its effect before you save."
      verb="Save"
      onDone={onSaved}
    />
  );
}
