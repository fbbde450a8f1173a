// Plan before apply: drop or write a manifest, see what it would do, then apply it.
import { useState } from 'preact/hooks';
import type { PlannedObject } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { navigate, currentRoute } from '../navigation.ts';
import { Failure } from '../parts/marks.tsx';
import { drafts, keepDraft } from './drafts.ts';
import { ManifestEditor } from './manifest-editor.tsx';

/** Enough for several objects of the API server's maximum size. */
const FILE_BYTES_MAX = 4 * 2 ** 20;
const NO_TARGET = { kind: '', namespace: '', name: '' };

export function PlanPage() {
  const [, kind = '', namespace = '', name] = currentRoute.value;
  const source = name === undefined ? undefined : { kind, namespace, name, asManifest: true };
  const own = useTopic('yaml', source);
  const place = currentRoute.value.join('/');
  const [dropped, setDropped] = useState<{ error?: string; round: number }>({ round: 0 });
  const before = source ? own.data : '';
  const take = async (files: readonly File[]) => {
    if (files.length === 0) return;
    try {
      const texts = await Promise.all(files.map(readManifestFile));
      keepDraft(place, { text: texts.join('\n---\n'), before: before ?? '' });
      setDropped(({ round }) => ({ round: round + 1 }));
    } catch (error) {
      setDropped({ ...dropped, error: (error as Error).message });
    }
  };
  const onDrop = (event: DragEvent) => {
    if (event.dataTransfer?.files.length) event.preventDefault();
    void take([...(event.dataTransfer?.files ?? [])]);
  };
  const initial = drafts.get(place)?.text ?? before;
  return (
    <div class="stack wide-gaps" onDragOver={(event) => event.preventDefault()} onDrop={onDrop}>
      <div class="heading">
        <h1>
          Plan before apply <small>nothing changes until you apply it</small>
        </h1>
        <label class="button">
          Open files
          <input
            type="file"
            class="unseen"
            multiple
            onChange={({ currentTarget }) => {
              void take([...(currentTarget.files ?? [])]);
              // Otherwise, the browser reports no change when the same file is opened again.
              currentTarget.value = '';
            }}
          />
        </label>
      </div>
      <Failure error={dropped.error ?? own.error} />
      {initial !== undefined && (
        <ManifestEditor
          key={dropped.round}
          initial={initial}
          actionOf={(value) =>
            value.trim() === '' ? undefined : { type: 'apply', target: NO_TARGET, value }
          }
          hint="Drop or paste manifests here to see the rollout steps, the downtime of each pod and what is retained."
          verb="Apply"
          onChange={(text) => keepDraft(place, { text, before: before ?? '' })}
          onDone={(planned) => {
            drafts.delete(place);
            showResult(planned);
          }}
        />
      )}
    </div>
  );
}

/**
 * Decodes a file as kubectl does: as UTF-16 if it has that byte order mark, which PowerShell
 * writes, and otherwise as UTF-8.
 */
async function readManifestFile(file: File): Promise<string> {
  if (file.size > FILE_BYTES_MAX) throw new Error(`${file.name} is too large for a manifest.`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[bytes.slice(0, 2).join()];
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replaceAll('\r\n', '\n');
  } catch {
    throw new Error(`${file.name} is not UTF-8 or UTF-16 text.`);
  }
}

/** Navigates to the changed workload, so that the user can watch the rollout. */
function showResult(planned: readonly PlannedObject[]): void {
  const sets = planned.filter(
    ({ object, change }) =>
      change !== 'none' && /^(StatefulSet|OrdinalSet|Deployment)\//.test(object),
  );
  const [kind = '', name = ''] = sets[0]?.object.split('/') ?? [];
  if (sets.length === 1) navigate(kind, sets[0]?.namespace ?? '', name);
  else navigate('');
}
