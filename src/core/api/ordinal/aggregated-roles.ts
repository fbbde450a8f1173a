// The aggregated ClusterRoles that add one of our kinds to the built-in roles admin, edit and view.
// Each role gets the same permissions for the kind as it has for StatefulSets.
import type { ClusterRole, CustomResourceDefinition } from '../generated/types.ts';

const READ = ['get', 'list', 'watch'];
const WRITE = ['create', 'delete', 'deletecollection', 'patch', 'update'];

export function aggregatedRoles({ spec }: CustomResourceDefinition): ClusterRole[] {
  const { plural } = spec.names;
  const hasScale = spec.versions.some(({ subresources }) => subresources?.scale);
  const writable = hasScale ? [plural, `${plural}/scale`] : [plural];
  const role = (name: string, into: string[], resources: string[], verbs: string[]) => ({
    apiVersion: 'rbac.authorization.k8s.io/v1' as const,
    kind: 'ClusterRole' as const,
    metadata: {
      name: `ordinal:${plural}:${name}`,
      labels: Object.fromEntries(
        into.map((one) => [`rbac.authorization.k8s.io/aggregate-to-${one}`, 'true']),
      ),
    },
    rules: [{ apiGroups: [spec.group], resources, verbs }],
  });
  return [
    role('view', ['admin', 'edit', 'view'], [...writable, `${plural}/status`], READ),
    // Users get no write access to the status, because the controller keeps safety-critical state
    // there.
    role('edit', ['admin', 'edit'], writable, WRITE),
  ];
}
