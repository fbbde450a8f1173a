// What Helm 3 and 4 store about a release: a Secret or a ConfigMap for each revision. Pure.
import type { Secret } from '../../../core/api/generated/types.ts';
import { apiGroupOf } from '../../../core/api/meta/group-kind.ts';
import {
  isReleaseRecord,
  releaseNameOf,
  releaseNamespaceOf,
} from '../../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { decodeHelmRecord } from '../../../core/archive/helm-record.ts';

export const isHelmRecord = (object: KubernetesObject) =>
  isReleaseRecord(object) &&
  apiGroupOf(object) === '' &&
  nameOf(object).startsWith('sh.helm.release.');

export const isHelmRecordOf = (object: KubernetesObject, release: string) =>
  isHelmRecord(object) && object.metadata.labels?.['name'] === release;

/** The release in the object's own namespace that has rendered it. */
export function releaseOf(object: KubernetesObject): string | undefined {
  return releaseNamespaceOf(object) === namespaceOf(object) ? releaseNameOf(object) : undefined;
}

export const isRenderedBy = (object: KubernetesObject, release: string) =>
  releaseOf(object) === release;

/** The kinds in the manifests of all revisions. Undefined if a record cannot be decoded. */
export function renderedKinds(records: readonly KubernetesObject[]): Set<string> | undefined {
  try {
    return new Set(records.flatMap((record) => kindsIn(manifestOf(record))));
  } catch {
    return undefined;
  }
}

/** A template may also render JSON, or YAML on one line. */
const kindsIn = (manifest: string) =>
  [...manifest.matchAll(/(?:^|[{,])\s*(?:- )?"?kind"?: *["']?(\w+)/gm)].map(
    ([, kind = '']) => kind,
  );

export const revisionOfRecord = ({ metadata }: KubernetesObject) =>
  Number(metadata.labels?.['version']);

/** The words of a revision's manifest, such as its images. None if it cannot be decoded. */
export function manifestWordsOf(record: KubernetesObject): Set<string> {
  try {
    return new Set(manifestOf(record).split(/[\s"',{}[\]]+/));
  } catch {
    return new Set();
  }
}

/** The kinds of the top-level objects of the newest revision. */
export function kindsOfLatestRevision(records: readonly KubernetesObject[]): string[] {
  const newest = records
    .toSorted((first, second) => revisionOfRecord(first) - revisionOfRecord(second))
    .at(-1);
  if (!newest || !renderedKinds([newest])) return [];
  return [
    ...new Set(
      manifestOf(newest)
        .match(/^kind:.*/gm)
        ?.flatMap(kindsIn),
    ),
  ];
}

function manifestOf(record: KubernetesObject): string {
  const stored = (record as Secret).data?.['release'] ?? '';
  return decodeHelmRecord(stored, { isSecret: record.kind === 'Secret' }).manifest ?? '';
}
