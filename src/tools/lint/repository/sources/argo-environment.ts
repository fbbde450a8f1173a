// The build environment of Argo CD: the variables that some fields of a source may use.
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { textAt } from '../fields.ts';
import type { ArgoSource } from './argo-source.ts';

/**
 * Matches a variable as Go's `os.Expand` does, for which a single digit or a special character such
 * as `*` is a complete name.
 */
const VARIABLE = /\$(?:\{([^}]*)\}|([\d*#$@!?-]|\w+))/g;

/**
 * Expands the build environment variables in a text. Like Argo CD, it replaces unknown variables
 * with an empty string, and `$$` with a dollar sign.
 */
export function withEnvironment(text: string, { fields, application }: ArgoSource): string {
  const variables = new Map([
    ['$', '$'],
    ['ARGOCD_APP_NAME', nameOf(application)],
    ['ARGOCD_APP_NAMESPACE', textAt(application, 'spec', 'destination', 'namespace')],
    ['ARGOCD_APP_PROJECT_NAME', textAt(application, 'spec', 'project') ?? 'default'],
    ['ARGOCD_APP_SOURCE_PATH', textAt(fields, 'path')],
    ['ARGOCD_APP_SOURCE_REPO_URL', textAt(fields, 'repoURL')],
    ['ARGOCD_APP_SOURCE_TARGET_REVISION', textAt(fields, 'targetRevision')],
  ]);
  // The revision is unknown, because the commit does not exist yet. The name is unknown outside
  // Argo CD's own namespace, where it gets a prefix.
  const isUnknown = (name: string) =>
    /^ARGOCD_APP_REVISION(_SHORT(_8)?)?$/.test(name) ||
    (name === 'ARGOCD_APP_NAME' && namespaceOf(application) !== 'argocd');
  return text.replaceAll(VARIABLE, (all, braced?: string, plain?: string) => {
    const name = braced ?? plain ?? '';
    return isUnknown(name) ? all : (variables.get(name) ?? '');
  });
}
