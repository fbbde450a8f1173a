// The labels and annotations that a PVC keeps in a migration (OS-423). They wait in one annotation
// of the `-next` PVC, so that no backup tool selects that PVC by them.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';

export const KEPT_METADATA = 'apps.ordinal.dev/kept-metadata';

type Values = Record<string, string>;

const BINDING_KEYS = /^(pv|volume)(\.alpha|\.beta)?\.kubernetes\.io\//;

/** These describe the old volume, or how it was created or filled. */
const PROGRESS_KEYS = [
  /^apps\.ordinal\.dev\/(claim-template|old-volume|migration-(refused|abandoned)|reassign(ment|ed-from))$/,
  /^ordinal\.dev\/(data-origin|unexamined|restoring|restored-(from|uid)|kept-uid|filled-from)$/,
  /^ordinal\.dev\/(unpacking|replaced-data|named-volume|unfinished-copy)$/,
];

const isKept = (key: string) => ![BINDING_KEYS, ...PROGRESS_KEYS].some((keys) => keys.test(key));

const kept = (values: unknown): Values =>
  Object.fromEntries(
    Object.entries(values ?? {}).filter(([key, value]) => typeof value === 'string' && isKept(key)),
  );

/** The value of KEPT_METADATA. */
export const metadataToKeep = ({ metadata }: PersistentVolumeClaim) =>
  JSON.stringify({ labels: kept(metadata.labels), annotations: kept(metadata.annotations) });

/** Empty if an earlier version deleted the old PVC. */
export function keptMetadataOf(
  next: PersistentVolumeClaim,
): Record<'labels' | 'annotations', Values> {
  try {
    const stored = JSON.parse(next.metadata.annotations?.[KEPT_METADATA] ?? '') as Record<
      string,
      unknown
    >;
    return { labels: kept(stored['labels']), annotations: kept(stored['annotations']) };
  } catch {
    return { labels: {}, annotations: {} };
  }
}
