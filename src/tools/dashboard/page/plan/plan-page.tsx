// Plan before apply: drop or write a manifest, see what it would do, then apply it.
import { useState } from 'preact/hooks';
import type { PlannedObject } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { navigate, currentRoute } from '../navigation.ts';
import { Failure } from '../parts/marks.tsx';
import { ManifestEditor } from './manifest-editor.tsx';

/** Enough for several objects of the API server's maximum size. */
const FILE_BYTES_MAX = 4 * 2 ** 20;
const NO_TARGET = { kind: '', namespace: '', name: '' };

export function PlanPage() {
  const [, kind = '', namespace = '', name] = currentRoute.value;
  const source = name === undefined ? undefined : { kind, namespace, name, asManifest: true };
  const own = useTopic('yaml', source);
  const [dropped, setDropped] = useState<{ text?: string; error?: string; round: number }>({
    round: 0,
  });
  const take = async (files: FileList | null | undefined) => {
    if (!files?.length) return;
    try {
      const texts = await Promise.all([...files].map(readManifestFile));
      setDropped({ text: texts.join('\n---\n'), round: dropped.round + 1 });
    } catch (error) {
      setDropped({ ...dropped, error: (error as Error).message });
    }
  };
  const onDrop = (event: DragEvent) => {
    if (event.dataTransfer?.files.length) event.preventDefault();
    void take(event.dataTransfer?.files);
  };
  const initial = dropped.text ?? (source ? own.data : '');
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
            onChange={({ currentTarget }) => void take(currentTarget.files)}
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
          onDone={showResult}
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
