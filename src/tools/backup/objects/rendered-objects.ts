// The objects of one revision of a Helm release, as its chart has rendered them.
import { parseAllDocuments } from 'yaml';
import type { Secret } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { decodeHelmRecord } from '../../../core/archive/helm-record.ts';

export interface RenderedRevision {
  readonly objects: readonly KubernetesObject[];
  /** Helm 4 applies it on the server, where a field that another manager has set is a conflict. */
  readonly isServerSide: boolean;
}

/** Undefined if the record cannot be decoded. */
export function renderedRevisionOf(record: KubernetesObject): RenderedRevision | undefined {
  try {
    const { manifest = '', apply_method: method } = decodeHelmRecord(
      (record as Secret).data?.['release'] ?? '',
      { isSecret: record.kind === 'Secret' },
    );
    const objects = parseAllDocuments(manifest, { uniqueKeys: false })
      .map((document) => document.toJS() as KubernetesObject | null)
      .filter((object): object is KubernetesObject => !!object?.metadata);
    return { objects, isServerSide: method === 'ssa' };
  } catch {
    return undefined;
  }
}
