// The objects of one revision of a Helm release, as its chart has rendered them.
import { parseAllDocuments } from 'yaml';
import type { Secret } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { decodeHelmRecord } from '../../../core/archive/helm-record.ts';

export interface RenderedRevision {
  readonly objects: readonly KubernetesObject[];
  /** The user's values, and then those of the chart. */
  readonly values: readonly unknown[];
}

/** Undefined if the record cannot be decoded. */
export function renderedRevisionOf(record: KubernetesObject): RenderedRevision | undefined {
  try {
    const {
      manifest = '',

      config,
      chart,
    } = decodeHelmRecord((record as Secret).data?.['release'] ?? '', {
      isSecret: record.kind === 'Secret',
    });
    const objects = parseAllDocuments(manifest, { uniqueKeys: false })
      .map((document) => document.toJS() as KubernetesObject | null)
      .filter((object): object is KubernetesObject => !!object?.metadata);
    return { objects, values: [config, chart?.values] };
  } catch {
    return undefined;
  }
}
