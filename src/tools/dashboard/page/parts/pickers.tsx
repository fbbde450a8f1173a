// The context and the namespace in the header. They are pickers only where there is a choice.
import type { ClusterView } from '../../protocol.ts';
import { chooseContext, chooseNamespace, chosenNamespace } from '../navigation.ts';

export function ContextPicker({ cluster: { context, contexts } }: { cluster: ClusterView }) {
  const names = [...new Set([...contexts, context])];
  if (names.length === 1) return <span class="soft">{context}</span>;
  return (
    <select
      class="picker"
      aria-label="Context"
      value={context}
      onChange={({ currentTarget }) => chooseContext(currentTarget.value)}
    >
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}

export function NamespacePicker({ cluster }: { cluster: ClusterView }) {
  const chosen = chosenNamespace.value;
  if (cluster.namespace !== undefined && chosen === '')
    return <span class="soft">namespace {cluster.namespace}</span>;
  return (
    <select
      class="picker"
      aria-label="Namespace"
      value={chosen}
      onChange={({ currentTarget }) => chooseNamespace(currentTarget.value)}
    >
      {[...new Set(['', ...cluster.namespaces, chosen])].map((name) => (
        <option key={name} value={name}>
          {name || 'All namespaces'}
        </option>
      ))}
    </select>
  );
}
