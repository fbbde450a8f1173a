// The chart that an OCIRepository means: by its digest, or else its range, or else its tag.
import { RE2JS } from 're2js';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { inputError } from '../../render/application-source.ts';
import type { Release } from '../application.ts';
import { textAt } from '../fields.ts';
import { assembleChart, readMapping } from '../render/assemble-chart.ts';
import { downloadChart, type RemoteChart } from '../render/download.ts';
import type { Workspace } from '../workspace.ts';

export async function locateInRegistry(
  source: KubernetesObject,
  workspace: Workspace,
): Promise<{ place: RemoteChart; pin?: Release['pin'] }> {
  const [, repository = '', name = ''] =
    /^(.*)\/([^/]+)\/?$/.exec(textAt(source, 'spec', 'url') ?? '') ?? [];
  const ref = (field: string) => textAt(source, 'spec', 'ref', field);
  // Renovate appends the digest to the tag. Helm writes the + of a version as _ in a tag.
  const [tag, appended] = ref('semver') === undefined ? (ref('tag')?.split('@') ?? []) : [];
  const version = ref('semver') ?? (tag?.replace('_', '+').replace(/^latest$/, '') || undefined);
  const digest = ref('digest') ?? appended;
  const byVersion = { repository, name, version };
  if (digest === undefined) {
    const filter = ref('semver') && ref('semverFilter');
    if (filter) await checkFilter(byVersion, filter, workspace);
    return { place: byVersion };
  }
  const byDigest = { repository, name: `${name}@${digest}` };
  if (version === undefined) return { place: byDigest };
  // Fall back to the version if the pull by digest fails, because a mirror may have the chart under
  // another digest.
  const isPulled = await downloadChart(byDigest, workspace).then(
    () => true,
    (error: unknown) => (error instanceof OrdinalError ? false : Promise.reject(error as Error)),
  );
  return { place: isPulled ? byDigest : byVersion, pin: { version, digest, isPulled } };
}

/**
 * Throws unless the latest version in the range passes `semverFilter`. Helm cannot list tags, so
 * only in that case is it known which version Flux takes.
 */
async function checkFilter(place: RemoteChart, filter: string, workspace: Workspace) {
  const chart = await assembleChart(place, workspace, { checksValues: false });
  const latest = textAt(readMapping('Chart.yaml', chart.text('Chart.yaml') ?? ''), 'version') ?? '';
  if (RE2JS.compile(filter).matcher(latest.replace('+', '_')).find()) return;
  throw inputError(
    `its semverFilter leaves out the version ${latest}, and Helm cannot find the one that Flux takes instead`,
  );
}
