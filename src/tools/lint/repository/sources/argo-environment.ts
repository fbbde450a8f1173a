// The build environment of Argo CD: the variables that some fields of a source may use.
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { textAt } from '../fields.ts';
import type { ArgoSource } from './argo-source.ts';

/** As in Go's `os.Expand`, where a digit or a sign is a name of its own. */
const VARIABLE = /\$(?:\{([^}]*)\}|([\d*#$@!?-]|\w+))/g;

/** Argo CD replaces any other variable with nothing, and `$$` with a dollar sign. */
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
